/** HAProxy's directory. The system runs HAProxy while `haproxy.cfg` exists (trivet-ingress.path). */
import path from 'node:path';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from '../../../base/host/files.ts';
import type { ProxyConfig } from './plan-config.ts';

export class ProxyFiles {
  readonly #at: (name: string) => string;

  constructor(directory: string) {
    this.#at = (name) => path.join(directory, name);
  }

  /** Creates the directories. Returns the self-signed certificate, which outlives a restart of the agent. */
  async prepare(selfSigned: () => Promise<string>): Promise<string> {
    for (const name of ['data', 'jail']) mkdirSync(this.#at(name), { recursive: true, mode: 0o700 });
    chmodSync(this.#at('jail'), 0o711);
    const file = this.#at('fallback.pem');
    if (!existsSync(file)) replace(file, await selfSigned());
    return readFileSync(file, 'utf8');
  }

  /** Writes a configuration with the files that it names, and returns its path. */
  write(name: 'haproxy.cfg' | 'candidate.cfg', { files }: ProxyConfig, text: string): string {
    for (const [file, content] of files) if (!existsSync(file)) replace(file, content);
    replace(this.#at(name), text);
    return this.#at(name);
  }

  /** Removes the keys and maps of other configurations. */
  prune({ files }: ProxyConfig): void {
    for (const name of readdirSync(this.#at('data')))
      if (!files.has(this.#at(`data/${name}`))) rmSync(this.#at(`data/${name}`));
  }

  /** Keeps the system from starting HAProxy. */
  withdraw(): void {
    rmSync(this.#at('haproxy.cfg'), { force: true });
  }

  /** The directory stays, because it is mounted in the sandbox of a unit that may still be stopping. */
  erase(): void {
    for (const name of ['data', 'candidate.cfg', 'fallback.pem'])
      rmSync(this.#at(name), { recursive: true, force: true });
  }
}

function replace(file: string, content: string): void {
  writeFileSync(`${file}.new`, content, { mode: 0o600 });
  renameSync(`${file}.new`, file);
}
