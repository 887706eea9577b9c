/**
 * Tries each OpenID Connect provider when it is set, and then regularly. A user only gets the status 401, so
 * `trivet status` must give the reason.
 */
import { isDeepStrictEqual } from 'node:util';
import { backoff } from '../../base/backoff.ts';
import { realClock } from '../../base/clock.ts';
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { Config } from '../../config/schema.ts';

type Providers = Config['api']['oidc'];

/** The API keeps a provider's keys for the same time. */
const recheckMilliseconds = 3_600_000;
const retryMilliseconds = { first: 5_000, max: 300_000 };

export class ProviderChecks {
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
