/** The main thread, as the core thread sees it. */

import { createLog } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { within } from '../../base/within.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { FromCore, ToCore } from './core-protocol.ts';

/**
 * The main thread must answer in this time. The limit is long, because a slow machine can take that long just
 * after it has started. It is still shorter than the 60 s timeout of operators' commands.
 */
const answerMilliseconds = 50_000;

type Answer = Extract<ToCore, { type: 'answer' }>;

export class MainThread {
  readonly send: (message: FromCore) => void;
  readonly log = createLog((line) => this.send({ type: 'log', line }));
  /** Ends the agent. */
  readonly fail = (error: unknown): void => this.send({ type: 'fatal', message: messageOf(error) });
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #lastId = 0;

  constructor(port: MessagePort) {
    this.send = (message) => port.postMessage(message);
  }

  /**
   * Asks for the status that operators get, because only the main thread knows its machine-specific part.
   * Rejects with `RpcError` if the main thread refuses the request, or does not answer in time.
   */
  async askStatus(): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    const answered = new Promise<Answer>((resolve) => this.#waiting.set(id, resolve));
    this.send({ type: 'askStatus', id });
    const reply = await within(answerMilliseconds, answered);
    this.#waiting.delete(id);
    if (reply === null) throw new RpcError('busy', 'The agent is too busy to answer.');
    if (reply.problem !== null) throw new RpcError(reply.problem.code, reply.problem.message);
    return reply.answer;
  }

  answered(message: Answer): void {
    this.#waiting.get(message.id)?.(message);
  }
}
