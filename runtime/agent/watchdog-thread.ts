/**
 * Sends signs of life to systemd, even while the agent's other threads are too busy. On a slow machine,
 * just loading the code may block those threads for minutes. This thread exists only on such machines
 * (`watchdog.ts`). If no `WatchdogMessage` arrives for `limitMilliseconds`, systemd restarts the agent. The
 * thread stops sending before this limit, because systemd waits for some time after the last sign of life.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { monotonicNow, setInterval } from '../base/host/time.ts';
import { connectServiceManager } from './systemd.ts';
import { mayReportAlive } from './watchdog-limit.ts';

/** The main thread sends this message after each answer from the core thread. */
export interface WatchdogMessage {
  /** How long the agent may be silent from now on. */
  readonly limitMilliseconds: number;
}

if (parentPort === null) throw new Error('watchdog-thread.ts runs only as a worker thread');

const systemd = connectServiceManager(process.env);
const { watchdogMilliseconds } = systemd;
let { limitMilliseconds } = workerData as WatchdogMessage;
let heardAt = monotonicNow();

function reportAlive(): void {
  const silentMilliseconds = monotonicNow() - heardAt;
  if (
    watchdogMilliseconds === null ||
    !mayReportAlive({ silentMilliseconds, watchdogMilliseconds, limitMilliseconds })
  )
    return;
  systemd.alive(watchdogMilliseconds);
}

parentPort.on('message', (message: WatchdogMessage) => {
  ({ limitMilliseconds } = message);
  heardAt = monotonicNow();
});
reportAlive();
setInterval(reportAlive, (watchdogMilliseconds ?? 0) / 3);
