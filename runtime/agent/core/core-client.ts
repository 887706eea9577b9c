/**
 * Connects the main thread with the core thread: starts the core thread, sends requests to it and receives
 * its events.
 */

import type { Worker } from 'node:worker_threads';
import type { AdminMethod, AdminParams, AdminResult } from '../../admin/methods.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { MessageChannel } from '../../base/host/threads.ts';
import type { createServingRequest } from '../../cluster/certificates/certificates.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { realDependencies } from '../../datastore/clock.ts';
import { RemoteCore } from '../../datastore/core-port.ts';
import { EmbeddedStore } from '../../datastore/embedded-store.ts';
import type { Store } from '../../datastore/store.ts';
import type { FromCore, Notice, ToCore } from './core-protocol.ts';
import { startWorker } from './start-worker.ts';

/** A handler for each notice of the core. `fatal` is also called if its thread ends unexpectedly. */
export type CoreEvents = { readonly [One in Notice as One['type']]: (notice: Omit<One, 'type'>) => void } & {
  /** Returns the status with the part about the machine, for an operator. */
  readonly askStatus: () => Promise<unknown>;
};

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: Error) => void;
  readonly emit: ((event: unknown) => void) | undefined;
}

export class CoreClient {
  /** The datastore, for the modules that run on the main thread. */
  readonly store: Store;
  readonly #worker: Worker;
  readonly #events: CoreEvents;
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  #stopping: (() => void) | null = null;

  /** @param externalStore the external datastore; null if the embedded one is used */
  constructor(config: ConfigInForce, externalStore: Store | null, events: CoreEvents, start = startWorker) {
    this.#events = events;
    const { port1, port2 } = new MessageChannel();
    this.store = externalStore ?? new EmbeddedStore(new RemoteCore(port1), realDependencies.random);
    this.#worker = start({ role: 'core', config, storePort: port2 }, [port2]);
    this.#worker.on('message', (message: FromCore) => this.#onMessage(message));
    this.#worker.on('error', (error: Error) =>
      events.fatal({ message: `The core thread failed: ${error.stack ?? error.message}` }),
    );
    this.#worker.on('exit', (code) => this.#onExit(code));
  }

  /**
   * Sends a request to the core. Rejects with `AdminRefusal` if the core refuses the request or stops.
   * Aborting `signal` tells the core to cancel the request.
   */
  request(
    method: string,
    params: Readonly<Record<string, unknown>>,
    options: { readonly emit?: (event: unknown) => void; readonly signal?: AbortSignal } = {},
  ): Promise<unknown> {
    this.#lastId += 1;
    const id = this.#lastId;
    const cancel = (): void => this.#post({ type: 'cancel', id });
    options.signal?.addEventListener('abort', cancel);
    // The signal belongs to the connection. That of a console lasts as long as the agent.
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject, emit: options.emit });
      this.#post({ type: 'request', id, method, params });
    }).finally(() => options.signal?.removeEventListener('abort', cancel));
  }

  /** Like `request`, for the agent's own use. */
  ask<Method extends AdminMethod>(method: Method, params: AdminParams<Method>): Promise<AdminResult<Method>> {
    return this.request(method, params) as Promise<AdminResult<Method>>;
  }

  readonly createServingRequest: typeof createServingRequest = (...parameters) => {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve: (pem) => resolve(pem as string), reject, emit: undefined });
      this.#post({ type: 'servingRequest', id, parameters });
    });
  };

  /** Stops the core gracefully. Resolves when it has stopped. */
  stop(): Promise<void> {
    return new Promise((resolve) => {
      this.#stopping = resolve;
      this.#post({ type: 'stop' });
    });
  }

  /** Ends the thread, after `stop`. Unanswered requests are rejected. */
  async close(): Promise<void> {
    this.#stopping ??= () => {};
    await this.#worker.terminate();
    const refusal = new AdminRefusal('stopped', 'The node is stopping: ask again in a moment.');
    for (const { reject } of this.#waiting.values()) reject(refusal);
    this.#waiting.clear();
  }

  #post(message: ToCore): void {
    this.#worker.postMessage(message);
  }

  #onMessage(message: FromCore): void {
    switch (message.type) {
      case 'result':
        this.#take(message.id)?.resolve(message.result);
        break;
      case 'error':
        this.#take(message.id)?.reject(new AdminRefusal(message.code, message.message));
        break;
      case 'event':
        this.#waiting.get(message.id)?.emit?.(message.event);
        break;
      case 'askStatus':
        this.#answerCore(message);
        break;
      case 'stopped':
        this.#stopping?.();
        break;
      default:
        this.#events[message.type](message as never);
    }
  }

  #answerCore({ id }: Extract<FromCore, { type: 'askStatus' }>): void {
    this.#events.askStatus().then(
      (answer) => this.#post({ type: 'answer', id, answer, problem: null }),
      (error: Error) => {
        const code = error instanceof AdminRefusal ? error.code : 'internal';
        this.#post({ type: 'answer', id, answer: null, problem: { code, message: error.message } });
      },
    );
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    return waiting;
  }

  #onExit(code: number): void {
    if (this.#stopping) this.#stopping();
    else this.#events.fatal({ message: `The core thread ended unexpectedly (code ${code}).` });
  }
}
