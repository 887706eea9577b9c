/**
 * Requests a page from several machines again and again, as visitors would. Each request uses a new
 * connection, and has a time limit.
 */
import http from 'node:http';
import https from 'node:https';

export interface PageSource {
  /** The name of the machine, as shown in the results. */
  readonly name: string;
  /** Default: loopback, where a port can be forwarded to a virtual machine. */
  readonly host?: string;
  readonly port: number;
  /** Default: `/`. */
  readonly path?: string;
  /** The host name and the trusted CA. Default: plain HTTP. */
  readonly tls?: { readonly servername: string; readonly ca: string };
}

export interface PageRequest {
  readonly source: string;
  /** The start of the request, as a time of `performance.now()`. */
  readonly startedAtMilliseconds: number;
  readonly milliseconds: number;
  /** The page, or null if the request failed. */
  readonly page: string | null;
}

export interface LoadSummary {
  readonly requests: number;
  readonly failures: number;
  /** From the start of the first failed request to the start of the last one. */
  readonly outageSeconds: number;
}

const defaultLimitMilliseconds = 1_000;

export class PageLoad {
  readonly #requests: PageRequest[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #timers: readonly NodeJS.Timeout[];

  /** Sends requests from now on, until `stop` is called. */
  constructor(
    sources: readonly PageSource[],
    perSecond: number,
    limitMilliseconds = defaultLimitMilliseconds,
  ) {
    this.#timers = sources.map((source) =>
      setInterval(() => this.#send(source, limitMilliseconds), 1_000 / perSecond),
    );
  }

  /** Resolves when the last answer has arrived. */
  async stop(): Promise<void> {
    for (const timer of this.#timers) clearInterval(timer);
    await Promise.all(this.#running);
  }

  /** Returns all completed requests to these machines that were sent at `startMilliseconds` or later. */
  since(sources: readonly string[], startMilliseconds = 0): readonly PageRequest[] {
    return this.#requests.filter(
      ({ source, startedAtMilliseconds }) =>
        sources.includes(source) && startedAtMilliseconds >= startMilliseconds,
    );
  }

  #send(source: PageSource, limitMilliseconds: number): void {
    const startedAtMilliseconds = performance.now();
    const request = requestPage(source, limitMilliseconds).then((page) => {
      const milliseconds = performance.now() - startedAtMilliseconds;
      this.#requests.push({ source: source.name, startedAtMilliseconds, milliseconds, page });
      this.#running.delete(request);
    });
    this.#running.add(request);
  }
}

export function summarize(requests: readonly PageRequest[]): LoadSummary {
  const failed = requests
    .filter(({ page }) => page === null)
    .map(({ startedAtMilliseconds }) => startedAtMilliseconds);
  const outageMilliseconds = failed.length === 0 ? 0 : Math.max(...failed) - Math.min(...failed);
  return { requests: requests.length, failures: failed.length, outageSeconds: outageMilliseconds / 1_000 };
}

/** The longest time between two successful requests. Infinite if no request succeeded. */
export function maxOutageSeconds(requests: readonly PageRequest[]): number {
  const times = requests
    .filter(({ page }) => page !== null)
    .map(({ startedAtMilliseconds }) => startedAtMilliseconds);
  if (times.length === 0) return Number.POSITIVE_INFINITY;
  const sorted = times.toSorted((a, b) => a - b);
  return Math.max(0, ...sorted.slice(1).map((time, i) => time - (sorted[i] as number))) / 1_000;
}

/** @returns null if the page does not arrive in time. */
export function requestPage(
  { host = '127.0.0.1', port, path = '/', tls }: Omit<PageSource, 'name'>,
  limitMilliseconds = defaultLimitMilliseconds,
): Promise<string | null> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(limitMilliseconds);
    const secure = tls && { ...tls, headers: { host: tls.servername } };
    const request = (tls ? https : http).get(
      { host, port, path, agent: false, signal, ...secure },
      (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (part: string) => (text += part));
        response.on('end', () => resolve(response.statusCode === 200 ? text : null));
        response.on('error', () => resolve(null));
      },
    );
    request.on('error', () => resolve(null));
  });
}
