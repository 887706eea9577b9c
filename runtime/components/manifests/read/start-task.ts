/** Runs a loop that can be stopped before the node's term as leader ends. */
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';

export interface Task {
  /**
   * Stops the loop, and resolves when it has ended. Await this before starting a replacement, so that two
   * loops never write at the same time.
   */
  readonly stop: () => Promise<void>;
}

/** @param run must end when its context's signal aborts, and must not reject */
export function startTask(
  context: ControllerContext,
  run: (context: ControllerContext) => Promise<void>,
): Task {
  const stopping = new AbortController();
  const ended = run({ ...context, signal: AbortSignal.any([context.signal, stopping.signal]) });
  return {
    stop: async () => {
      stopping.abort();
      await ended;
    },
  };
}
