/** Asks systemd whether the whole machine is shutting down, and not only this program. */
import { execFile } from '../../../base/host/programs.ts';

/** systemd is busy during a shutdown. Without its answer, pods would be killed without a warning. */
const limitMilliseconds = 10_000;

export function isShuttingDown(): Promise<boolean> {
  return new Promise((resolve) => {
    // Ignore the exit code, because it is nonzero for every answer except `running`.
    execFile('systemctl', ['is-system-running'], { timeout: limitMilliseconds }, (_error, answer) =>
      resolve(answer.trim() === 'stopping'),
    );
  });
}
