/**
 * Reports the agent's state to systemd: readiness, a status line, and watchdog notifications (signs of life).
 */
import notify from 'systemd-notify';
import { spawn } from '../base/host/programs.ts';

/** Messages to systemd. If systemd did not start the agent, the calls do nothing. */
export interface ServiceManager {
  ready(): void;
  status(text: string): void;
  /** The longest time that systemd waits between two signs of life; null if it does not watch the agent. */
  readonly watchdogMilliseconds: number | null;
  /** @param moreMilliseconds asks systemd to wait at least this much longer for the agent to start or stop */
  alive(moreMilliseconds?: number): void;
}

/** Reads NOTIFY_SOCKET and WATCHDOG_USEC (sd_notify(3), sd_watchdog_enabled(3)). */
export function connectServiceManager(environment: NodeJS.ProcessEnv): ServiceManager {
  const active = environment.NOTIFY_SOCKET !== undefined;
  const watchdogMicroseconds = Number(environment.WATCHDOG_USEC ?? 0);
  const ignore = (): void => {};
  return {
    ready: () => active && void notify({ ready: true }).catch(ignore),
    status: (text) => active && void notify({ status: text }).catch(ignore),
    watchdogMilliseconds: active && watchdogMicroseconds > 0 ? watchdogMicroseconds / 1000 : null,
    // The npm package `systemd-notify` has no function for this message, so start the program of the same
    // name.
    alive: (moreMilliseconds) => {
      if (!active) return;
      const more = moreMilliseconds === undefined ? [] : [`EXTEND_TIMEOUT_USEC=${moreMilliseconds * 1000}`];
      spawn('systemd-notify', ['WATCHDOG=1', ...more], { stdio: 'ignore' }).on('error', ignore);
    },
  };
}
