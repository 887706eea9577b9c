/** Collects the problems of the API and the components, and runs the checks that only find problems. */

import { isDeepStrictEqual } from 'node:util';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { backoff } from '../../base/backoff.ts';
import { realClock } from '../../base/clock.ts';
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { showProblems } from '../../components/problems/show-problems.ts';
import type { Config } from '../../config/schema.ts';
import { LatestWarnings } from './latest-warnings.ts';
import type { ServingNode } from './serving-node.ts';

/** `trivet status` waits at most this long for the warnings of the API. */
const warningsMilliseconds = 500;

type Providers = Config['api']['oidc'];

/** The API keeps a provider's keys for the same time. */
const recheckMilliseconds = 3_600_000;
const retryMilliseconds = { first: 5_000, max: 300_000 };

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

/**
 * Tries each OpenID Connect provider when it is set, and then regularly. A user only gets the status 401, so
 * `trivet status` must give the reason.
 */
class ProviderChecks {
  #providers: Providers = [];
  #stop = new AbortController();
  /** By the provider's index. */
  readonly #problems = new Map<number, Problem>();

  use({ api: { oidc } }: Config): void {
    if (isDeepStrictEqual(oidc, this.#providers)) return;
    this.close();
    [this.#providers, this.#stop] = [oidc, new AbortController()];
    for (const [index, provider] of oidc.entries()) void this.#follow(index, provider, this.#stop.signal);
  }

  problems(): readonly Problem[] {
    return [...this.#problems.values()];
  }

  close(): void {
    this.#stop.abort();
    this.#problems.clear();
  }

  async #follow(index: number, { issuer, ca }: Providers[number], signal: AbortSignal): Promise<void> {
    const { fetchFrom, tryProvider } = await import(
      '../../kubernetes/apiserver/authentication/oidc-provider.ts'
    );
    let failures = 0;
    const everyMilliseconds = () =>
      failures === 0 ? recheckMilliseconds : backoff(failures - 1, retryMilliseconds);
    await repeat({ clock: realClock, signal, everyMilliseconds }, async () => {
      const fault = await tryProvider(issuer, (url) => fetchFrom({ issuer, ca: ca ?? null }, signal)(url));
      if (signal.aborted) return;
      failures = fault === null ? 0 : failures + 1;
      if (fault === null) return void this.#problems.delete(index);
      const title = `The OpenID Connect provider ${issuer} (api.oidc[${index}]) cannot be used: ${fault}.`;
      this.#problems.set(
        index,
        problemOf('OidcProviderFailed', `Provider ${index}`, { title, isOfUplink: true }),
      );
    });
  }
}
