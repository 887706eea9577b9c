/**
 * Works on one pod after the other, while the writes for earlier pods are still on their way to the server.
 * The API server runs in the same process, so the loop regularly yields to the event loop.
 */

import { nextTurn } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { isNamespaceTerminating } from '../client/answers.ts';
import { type ControllerDependencies, isUsualFailure } from '../client/machinery/controller.ts';

export interface SchedulingLoopOptions extends ControllerDependencies {
  /** Works on the first ready pod. Returns false if none is ready. */
  readonly work: () => boolean;
}

const maxWrites = 100;
const turnMilliseconds = 5;

export function schedulingLoop({ clock, log, signal, work }: SchedulingLoopOptions) {
  let isRunning = false;
  let writes = 0;
  const loop = async (): Promise<void> => {
    // Wait until all pods that arrive together are on the queue, so that their priorities decide the order.
    await nextTurn();
    let sinceMilliseconds = clock.now();
    while (!signal.aborted && writes < maxWrites && work()) {
      if (clock.now() - sinceMilliseconds < turnMilliseconds) continue;
      await nextTurn();
      sinceMilliseconds = clock.now();
    }
    isRunning = false;
  };
  const run = (): void => {
    if (isRunning) return;
    isRunning = true;
    void loop();
  };
  return {
    /** Resumes the loop if any pods are ready. Call this whenever a pod becomes ready. */
    run,
    /** Sends writes for a pod. The loop pauses while `maxWrites` writes are unfinished. Logs a failure. */
    write: (key: string, send: () => Promise<void>) => {
      writes += 1;
      send()
        .catch((error: unknown) => {
          if (!signal.aborted) logFailure(log, key, error);
        })
        .finally(() => {
          writes -= 1;
          run();
        });
    },
  };
}

function logFailure(log: Log, pod: string, error: unknown): void {
  const fields = { pod, error: messageOf(error) };
  if (isUsualFailure(error) || isNamespaceTerminating(error)) log.debug(fields, 'the scheduler tries again');
  else log.warn(fields, 'the scheduler could not write its decision, and tries again');
}
