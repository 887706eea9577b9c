/**
 * Finds the component that caused an uncaught error, so that only this component is restarted. Timers,
 * sockets and promises inherit the scope in which they were created.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { type Informer, isolated } from '../../kubernetes/client/machinery/informer.ts';
import type { Informers, Part } from '../../kubernetes/client/machinery/informers.ts';
import type { Resource } from '../../kubernetes/client/object-ref.ts';
import type { Server } from '../component.ts';

const scopes = new AsyncLocalStorage<FaultScope>();

/** An error outside of all components still ends the process, because nothing could restart its source. */
export function containFaults(): void {
  process.on('uncaughtException', (error) => {
    const scope = scopes.getStore();
    if (scope !== undefined) return scope.fail(error);
    process.stderr.write(`${error?.stack ?? error}\n`);
    process.exit(1);
  });
}

export class FaultScope {
  readonly #onFault: (error: unknown) => void;

  constructor(onFault: (error: unknown) => void) {
    this.#onFault = onFault;
  }

  fail(error: unknown): void {
    scopes.exit(() => this.#onFault(error));
  }

  /** The caller handles the errors that `work` throws itself. */
  run<Result>(work: () => Result): Result {
    return scopes.run(this, work);
  }

  /** Returns undefined if `work` throws, which counts as a fault. */
  attempt<Result>(work: () => Result): Result | undefined {
    try {
      return this.run(work);
    } catch (error) {
      return void this.fail(error);
    }
  }

  /** Returns a listener that runs in this scope. It lets go of `listener` when the signal aborts. */
  guard<Words extends unknown[]>(listener: ((...words: Words) => void) | null, signal: AbortSignal) {
    const release = (): void => {
      listener = null;
    };
    if (signal.aborted) release();
    else signal.addEventListener('abort', release, { once: true });
    return (...words: Words): void => this.attempt(() => listener?.(...words));
  }

  /** Keeps the API server out of this scope, and brings the events of its watches back in. */
  server(shared: Server): Server {
    return {
      handleAs: async (user, request) => {
        const answer = await scopes.exit(() => shared.handleAs(user, request));
        const { body } = answer;
        if (typeof body !== 'function') return answer;
        return {
          ...answer,
          body: (write, ...rest) =>
            scopes.exit(() => body((...words) => this.run(() => write(...words)), ...rest)),
        };
      },
    };
  }

  /** Keeps shared informers out of this scope, and guards their listeners. */
  informers(shared: Informers, signal: AbortSignal): Informers {
    return {
      of: <Type>(resource: Resource<Type>, part?: Part): Informer<Type> => {
        const informer = scopes.exit(() => shared.of(resource, part));
        const { report } = informer;
        // A restart would meet the same object again.
        return {
          ...informer,
          listen: (listener) =>
            informer.listen(this.guard(report ? isolated(listener, report) : listener, signal)),
        };
      },
    };
  }
}
