/** Creates the directories of a kubelet that charts mount with `type: Directory`. */
import { chmodSync, mkdirSync } from 'node:fs';
import path from 'node:path';

export function makeKubeletDirectories(kubelet: string): void {
  for (const name of ['.', 'pods', 'seccomp', 'plugins', 'plugins_registry', 'device-plugins']) {
    const directory = path.join(kubelet, name);
    // The agent's umask would lock out containers that do not run as root.
    if (mkdirSync(directory, { recursive: true }) !== undefined)
      chmodSync(directory, name === 'pods' ? 0o750 : 0o755);
  }
}
