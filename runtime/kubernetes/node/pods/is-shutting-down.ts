/** Asks systemd whether the whole machine is shutting down, and not only this program. */
import { execFile } from 'node:child_process';

const limitMilliseconds = 3_000;

export function isShuttingDown(): Promise<boolean> {
  return new Promise((resolve) => {
    // Ignore the exit code, because it is nonzero for every answer except `running`.
    execFile('systemctl', ['is-system-running'], { timeout: limitMilliseconds }, (_error, answer) =>
      resolve(answer.trim() === 'stopping'),
    );
  });
}
