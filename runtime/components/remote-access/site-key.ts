/**
 * The site's key for the relay. The first machine that misses the Secret makes it, so that no image or bundle
 * has a key. Each machine keeps a copy on its disk, for a start without a quorum.
 */
import path from 'node:path';
import { randomBytes } from '../../base/host/random.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import type { NodeServices } from '../component.ts';
import { type SshKey, seedBytes, sshKeyOf } from './ssh-key.ts';

const metadata = { namespace: 'kube-system', name: 'trivet-remote-access' };
export const keyRef = refIn(resources.secrets, metadata);

export class SiteKey {
  /** Null until this machine has seen the Secret. */
  value: SshKey | null = null;
  /** Whether the Secret has no valid key. The known one stays in use. */
  isDamaged = false;
  readonly #client: ApiClient;
  readonly #files: CopyFiles;
  #seed = '';

  constructor({ config, credentials }: Pick<NodeServices, 'config' | 'credentials'>, client: ApiClient) {
    const { clusterId, privateKey } = credentials();
    const directory = path.join(config().dataDirectory, 'remote-access-key');
    this.#client = client;
    this.#files = new CopyFiles(directory, `${clusterId} ${privateKey}`);
    this.#use(String(this.#files.load().get('seed') ?? ''));
  }

  /** Needs a quorum. Rejects if another machine has made the Secret meanwhile, or if the disk is full. */
  async refresh(signal: AbortSignal): Promise<void> {
    const secret = (await this.#client.find(keyRef)) ?? (await this.#create());
    if (signal.aborted) return;
    this.isDamaged = !this.#use(secret.data?.seed ?? '');
    await this.#files.save(new Map([['seed', this.#seed]]), () => false);
  }

  erase(): Promise<void> {
    this.value = null;
    this.#seed = '';
    return this.#files.erase();
  }

  #create() {
    const data = { seed: randomBytes(seedBytes).toString('base64') };
    return this.#client.create(keyRef, { apiVersion: 'v1', kind: 'Secret', metadata, data });
  }

  #use(seed: string): boolean {
    const bytes = Buffer.from(seed, 'base64');
    if (bytes.length !== seedBytes) return false;
    if (seed !== this.#seed) this.value = sshKeyOf(bytes);
    this.#seed = seed;
    return true;
  }
}
