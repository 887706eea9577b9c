/**
 * Lets the core thread ask the main thread for the status that operators get. Only the main thread knows the
 * machine-specific part of the status.
 */

import { clearTimeout, setTimeout } from '../../base/host/time.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { FromCore, ToCore } from './core-protocol.ts';

/**
 * The main thread must answer in this time. The limit is long, because a slow machine can take that long just
 * after it has started. It is still shorter than the 60 s timeout of operators' commands.
 */
const answerMilliseconds = 50_000;

export class MainAsker {
  readonly #send: (message: FromCore) => void;
  readonly #waiting = new Map<number, (answer: Extract<ToCore, { type: 'answer' }>) => void>();
  #lastId = 0;

  constructor(send: (message: FromCore) => void) {
    this.#send = send;
  }

  /** Rejects with `RpcError` if the main thread refuses the request, or does not answer in time. */
  askStatus(): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#waiting.delete(id);
        reject(new RpcError('busy', 'The agent is too busy to answer.'));
      }, answerMilliseconds);
      this.#waiting.set(id, ({ answer, problem }) => {
        clearTimeout(timer);
        this.#waiting.delete(id);
        if (problem === null) resolve(answer);
        else reject(new RpcError(problem.code, problem.message));
      });
      this.#send({ type: 'askStatus', id });
    });
  }

  answered(message: Extract<ToCore, { type: 'answer' }>): void {
    this.#waiting.get(message.id)?.(message);
  }
}
