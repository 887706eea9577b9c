/** Measures how many requests a server answers in a second, and how long each one takes. */
import { percentile } from '../statistics.ts';
import type { ApiConnection } from './api-client.ts';

export interface RequestFigures {
  readonly count: number;
  readonly perSecond: number;
  /** In milliseconds. */
  readonly median: number;
  readonly p99: number;
}

/**
 * @param inFlight how many requests are open at the same time
 * @throws Error if an answer is not a success
 */
export async function measureRequests(
  connection: ApiConnection,
  inFlight: number,
  milliseconds: number,
  request: (number: number) => { readonly method: string; readonly path: string; readonly body?: Uint8Array },
): Promise<RequestFigures> {
  const taken: number[] = [];
  const startedAt = performance.now();
  const endAt = startedAt + milliseconds;
  let next = 0;
  const work = async (): Promise<void> => {
    while (performance.now() < endAt) {
      const { method, path, body } = request(next++);
      const before = performance.now();
      const { code, body: said } = await connection.ask(method, path, body);
      if (code >= 300) throw new Error(`${method} ${path}: ${code} ${said.toString().slice(0, 300)}`);
      taken.push(performance.now() - before);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, work));
  const seconds = (performance.now() - startedAt) / 1000;
  taken.sort((a, b) => a - b);
  const count = taken.length;
  return { count, perSecond: count / seconds, median: percentile(taken, 0.5), p99: percentile(taken, 0.99) };
}
