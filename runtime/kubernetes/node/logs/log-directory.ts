/** Creates the directory for the logs of all pods. The node measures its disk before any pod has run. */
import { chmodSync, mkdirSync, statSync } from 'node:fs';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';

/** Never throws, because pods must end on a full disk too. */
export function makeLogDirectory(directory: string, log: Log): void {
  try {
    mkdirSync(directory, { recursive: true });
    // The agent's umask leaves this mode. As with a kubelet, collectors in the agent's group may read logs.
    const { mode, gid } = statSync(directory);
    if ((mode & 0o7777) === 0o700 && gid === process.getgid?.()) chmodSync(directory, 0o750);
  } catch (error) {
    log.warn({ directory, error: messageOf(error) }, 'the directory for logs could not be created');
  }
}
