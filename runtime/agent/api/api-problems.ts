/** Collects the problems of the API and the components, and runs the checks that only find problems. */
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { showProblems } from '../../components/problems/show-problems.ts';
import { LatestWarnings } from './latest-warnings.ts';
import { ProviderChecks } from './provider-checks.ts';
import type { ServingNode } from './serving-node.ts';

/** `trivet status` waits at most this long for the warnings of the API. */
const warningsMilliseconds = 500;

export class ApiProblems {
  readonly #node: ServingNode;
  readonly #portProblems: () => readonly Problem[];
  readonly providers = new ProviderChecks();
  readonly #warnings = new LatestWarnings(
    async () => (await this.#node.service()?.problems()) ?? [],
    warningsMilliseconds,
  );

  constructor(node: ServingNode, portProblems: () => readonly Problem[]) {
    this.#node = node;
    this.#portProblems = portProblems;
  }

  /** Completes a member's status. Without a leader, there are only those about this node. */
  async addTo(status: ClusterStatus): Promise<ClusterStatus> {
    const runner = this.#node.components()?.runner;
    const [failingComponents = [], addonStates = {}] = [runner?.failing(), runner?.addonStates()];
    const hasLeader = status.leader !== null;
    const [ofApi, due = []] = await Promise.all([
      hasLeader ? this.#warnings.get() : [],
      runner?.get('problems')?.due(hasLeader ? warningsMilliseconds : 0),
    ]);
    const found = [
      ...ofApi,
      ...(runner?.problems() ?? []),
      ...this.#portProblems(),
      ...this.providers.problems(),
    ];
    return {
      ...status,
      ...(failingComponents.length > 0 && { failingComponents }),
      ...showProblems(status, found, due),
      ...(Object.keys(addonStates).length > 0 && { addonStates }),
    };
  }
}
