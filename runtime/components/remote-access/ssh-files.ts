/** The directory of ssh. The system runs ssh once for each file `start` (trivet-remote-access.path). */
import path from 'node:path';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { mkdirSync, rmSync, writeFileSync } from '../../base/host/files.ts';
import type { planSshFiles } from './ssh-client.ts';

export class SshFiles {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  start(files: ReturnType<typeof planSshFiles>): void {
    this.erase();
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    for (const [name, content] of [...Object.entries(files), ['start', '']] as const)
      writeFileSync(this.#at(name), content, { mode: 0o600 });
  }

  readLog(): string {
    return readTextIfPresent(this.#at('log')) ?? '';
  }

  /** `start` goes first, because the unit cannot run without the other files. The unit's watch stays. */
  erase(): void {
    for (const name of ['start', 'key', 'config', 'known_hosts', 'log'])
      rmSync(this.#at(name), { force: true });
  }

  #at(name: string): string {
    return path.join(this.#directory, name);
  }
}
