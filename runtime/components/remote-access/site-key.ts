/**
 * The site's key for the relay. The first machine that misses the Secret makes it, so that no image or bundle
 * has a key. Each machine keeps a copy on its disk, for a start without a quorum.
 */

import { createPrivateKey } from 'node:crypto';
import path from 'node:path';
import { withLength } from '../../base/encoding/ssh-string.ts';
import { randomBytes } from '../../base/host/random.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { CopyFiles } from '../../kubernetes/node/local-copy/copy-files.ts';
import type { NodeServices } from '../component.ts';

const metadata = { namespace: 'kube-system', name: 'trivet-remote-access' };
export const keyRef = refIn(resources.secrets, metadata);

interface SshKey {
  /** As `ssh-ed25519 AAAA…`. */
  readonly publicKey: string;
  /** The content of a key file without a password. */
  readonly privateKey: string;
}

const seedBytes = 32;
const type = 'ssh-ed25519';
const pkcs8Prefix = Buffer.from('302e020100300506032b657004220420', 'hex');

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

export function sshKeyOf(seed: Buffer): SshKey {
  const key = createPrivateKey({ key: Buffer.concat([pkcs8Prefix, seed]), format: 'der', type: 'pkcs8' });
  const point = Buffer.from(key.export({ format: 'jwk' }).x ?? '', 'base64url');
  const publicPart = strings(type, point);
  // Two equal numbers show that the key was decrypted correctly. The last string is the comment.
  const secret = Buffer.concat([Buffer.alloc(8), publicPart, strings(Buffer.concat([seed, point]), '')]);
  const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7]).subarray(0, -secret.length & 7);
  const file = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    strings('none', 'none', ''),
    Buffer.from([0, 0, 0, 1]),
    strings(publicPart, Buffer.concat([secret, padding])),
  ]);
  const lines = file.toString('base64').replace(/.{1,70}/g, '$&\n');
  return {
    publicKey: `${type} ${publicPart.toString('base64')}`,
    privateKey: `-----BEGIN OPENSSH PRIVATE KEY-----\n${lines}-----END OPENSSH PRIVATE KEY-----\n`,
  };
}

function strings(...values: readonly (string | Buffer)[]): Buffer {
  return Buffer.concat(values.map((value) => withLength(Buffer.from(value))));
}
