/** Collects the problems of the API and the components, and runs the checks that only find problems. */
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Problem } from '../../base/problems/problem.ts';
import type { Warned } from '../../base/problems/sentences.ts';
import { showProblems } from '../../components/problems/show-problems.ts';
import { LatestWarnings } from './latest-warnings.ts';
import { ProviderChecks } from './provider-checks.ts';
import type { ServingNode } from './serving-node.ts';

/** `trivet status` waits at most this long for the warnings of the API. */
const warningsMilliseconds = 500;

export class ApiProblems {
  readonly #node: ServingNode;
  readonly #portProblems: () => readonly Problem[];
  readonly #providerChecks = new ProviderChecks();
  readonly #warnings = new LatestWarnings(
    async () => (await this.#node.service()?.problems()) ?? [],
    warningsMilliseconds,
  );

  constructor(node: ServingNode, portProblems: () => readonly Problem[]) {
    this.#node = node;
    this.#portProblems = portProblems;
  }

  use(config: Parameters<ProviderChecks['use']>[0]): void {
    this.#providerChecks.use(config);
  }

  close(): void {
    this.#providerChecks.close();
  }

  /** Returns the problems for `trivet status`. Without a leader, there are only those about this node. */
  async list(status: ClusterStatus): Promise<Warned> {
    const runner = this.#node.components()?.runner;
    const hasLeader = status.leader !== null;
    const [ofApi, due = []] = await Promise.all([
      hasLeader ? this.#warnings.get() : [],
      runner?.get('problems')?.due(hasLeader ? warningsMilliseconds : 0),
    ]);
    const found = [
      ...ofApi,
      ...(runner?.problems() ?? []),
      ...this.#portProblems(),
      ...this.#providerChecks.problems(),
    ];
    return showProblems(status, found, due);
  }
}
