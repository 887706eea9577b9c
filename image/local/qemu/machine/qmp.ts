/**
 * The client for QEMU's control channel (QMP). QEMU sends JSON objects, one per line: first a greeting, then
 * an answer with the id of each request. It also sends events, which have no id and are ignored here.
 */
import type { Duplex } from 'node:stream';
import { LineSplitter } from '../../../../runtime/admin/protocol.ts';
import { realClock } from '../../../../runtime/base/clock.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { withTimeLimit } from '../../../../runtime/base/within.ts';
import { MachineError } from './machine-error.ts';

/**
 * QEMU answers within milliseconds, unless the host is overloaded. This limit only ends a request that hangs.
 */
const answerLimitMilliseconds = 120_000;

interface QmpMessage {
  readonly QMP?: unknown;
  readonly id?: number;
  readonly return?: unknown;
  readonly error?: { readonly desc: string };
}

export class QmpClient {
  readonly #channel: Duplex;
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  readonly #greeted = Promise.withResolvers<void>();
  #nextId = 1;
  #hasEnded = false;

  constructor(channel: Duplex) {
    this.#channel = channel;
    const lines = new LineSplitter((line) => this.#onLine(line));
    channel.setEncoding('utf8');
    channel.on('data', (chunk: string) => lines.push(chunk));
    channel.on('error', () => {});
    channel.on('close', () => this.#end());
    // Callers of `ready` get the error. Without this line, Node.js would end the process if nobody has called
    // `ready`.
    this.#greeted.promise.catch(() => {});
  }

  /** Resolves when QEMU has set up the machine and accepts commands. */
  async ready(): Promise<void> {
    await this.#greeted.promise;
    await this.execute('qmp_capabilities');
  }

  /** Runs one command. Rejects with `MachineError`. */
  execute(command: string, parameters: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    if (this.#hasEnded) return Promise.reject(new MachineError('ended', 'QEMU has ended'));
    const id = this.#nextId;
    this.#nextId += 1;
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(id, answer);
    this.#channel.write(`${JSON.stringify({ execute: command, arguments: parameters, id })}\n`);
    const whyLate = () => new MachineError('timeout', `QEMU did not answer "${command}"`);
    return withTimeLimit(realClock, answerLimitMilliseconds, answer.promise, whyLate);
  }

  #onLine(line: string): void {
    const message = orNull(() => JSON.parse(line) as QmpMessage | null);
    if (message?.QMP !== undefined) this.#greeted.resolve();
    const waiting = message?.id === undefined ? undefined : this.#waiting.get(message.id);
    if (!message || !waiting) return;
    this.#waiting.delete(message.id as number);
    if (message.error) waiting.reject(new MachineError('qmpFailed', `QEMU says: ${message.error.desc}`));
    else waiting.resolve(message.return);
  }

  #end(): void {
    this.#hasEnded = true;
    const error = new MachineError('ended', 'QEMU has ended');
    this.#greeted.reject(error);
    for (const waiting of this.#waiting.values()) waiting.reject(error);
    this.#waiting.clear();
  }
}
