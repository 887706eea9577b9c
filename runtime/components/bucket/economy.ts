/**
 * Saves a site's traffic, most of which would be TLS handshakes and unchanged files. The polls of a round
 * take turns on one connection, which resumes the last TLS session.
 */
import type { MonotonicClock } from '../../base/clock.ts';
import { nextTurn } from '../../base/host/time.ts';
import type { TlsSession } from '../../base/http/connect.ts';
import { within } from '../../base/within.ts';
import type { BucketAnswer, BucketEconomy, BucketRequest } from './bucket.ts';

type Send = (request: BucketRequest) => Promise<BucketAnswer>;

/** A poll waits this long for the one before it, and then opens a connection of its own. */
const turnMilliseconds = 10_000;
/** A full handshake checks the server's certificate at least this often. */
const sessionMilliseconds = 86_400_000;

export class Economy implements BucketEconomy {
  readonly #clock: MonotonicClock;
  /** The site's report and request, by their paths. Callers verify these copies like a download. */
  readonly #copies = new Map<string, { readonly etag: string; readonly body: Buffer }>();
  #session: TlsSession = {};
  #sessionAt = -Infinity;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(clock: MonotonicClock) {
    this.#clock = clock;
  }

  session(): TlsSession {
    const now = this.#clock.now();
    if (now - this.#sessionAt > sessionMilliseconds) [this.#session, this.#sessionAt] = [{}, now];
    return this.#session;
  }

  tagOf(path: string): string | undefined {
    return this.#copies.get(path)?.etag;
  }

  send(request: BucketRequest, send: Send): Promise<BucketAnswer> {
    if (!/^(orders|reports)\//.test(request.path ?? '')) return send(request);
    const answer = within(turnMilliseconds, this.#turn).then(() => this.#sendUnlessKnown(request, send));
    // A connection is free only in the next turn of the event loop.
    this.#turn = answer.catch(() => {}).then(() => nextTurn());
    return answer;
  }

  async #sendUnlessKnown(request: BucketRequest, send: Send): Promise<BucketAnswer> {
    const [{ method, headers }, path] = [request, request.path ?? ''];
    if (!/\.(report|request)$/.test(path)) return await send(request);
    const copy = method === 'GET' && !headers?.['if-none-match'] ? this.#copies.get(path) : undefined;
    const answer = await send(
      copy ? { ...request, headers: { ...headers, 'if-none-match': copy.etag } } : request,
    );
    if (answer.status === 304) return copy ? { ...answer, status: 200, body: copy.body } : answer;
    const [{ etag }, body] = [answer.headers, method === 'GET' ? answer.body : request.body];
    if (answer.status < 300 && etag && body) this.#copies.set(path, { etag, body: Buffer.from(body) });
    else this.#copies.delete(path);
    return answer;
  }
}
