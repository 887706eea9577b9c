/** The registry's only account. It is a Secret, which the addon creates unless the user has done so. */
import { hash, timingSafeEqual } from 'node:crypto';
import { randomBytes } from '../../base/host/random.ts';
import { sharedResults } from '../../base/shared-results.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { secretText } from '../own-secret.ts';

const metadata = { namespace: 'kube-system', name: 'trivet-registry' };
export const loginRef = refIn(resources.secrets, metadata);
/** Attempts are not limited, so a shorter password could be guessed. */
const minPasswordCharacters = 16;
/** The Secret is read at most this often, so that strangers cannot keep the datastore busy. */
const reuseMilliseconds = 1_000;

export class Login {
  readonly #client: ApiClient;
  readonly #share = sharedResults<string | null>(() => reuseMilliseconds);
  /** Null until the Secret was read. */
  username: string | null = null;
  problem: string | null = null;

  constructor(client: ApiClient) {
    this.#client = client;
  }

  async accepts(authorization = ''): Promise<boolean> {
    const given = Buffer.from(/^Basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64');
    const wanted = await this.provide();
    return (
      wanted !== null && timingSafeEqual(hash('sha256', given, 'buffer'), hash('sha256', wanted, 'buffer'))
    );
  }

  /** Returns `USERNAME:PASSWORD`; null if the Secret is unusable. */
  provide(): Promise<string | null> {
    return this.#share('', async () => {
      const secret = (await this.#client.find(loginRef)) ?? (await this.#create());
      const field = (key: string) => secretText(secret, key).trim();
      const isUsable =
        /^[\w.@-]+$/.test(field('username')) && field('password').length >= minPasswordCharacters;
      this.username = isUsable ? field('username') : '';
      this.problem = isUsable
        ? null
        : `The registry refuses all logins, because its Secret needs a "username", and a "password" of at least ${minPasswordCharacters} characters. To get a new one: kubectl -n kube-system delete secret ${metadata.name}`;
      return isUsable ? `${this.username}:${field('password')}` : null;
    });
  }

  /** Another node may be faster. */
  #create() {
    const stringData = { username: 'trivet', password: randomBytes(24).toString('hex') };
    return this.#client
      .create(resources.secrets, { kind: 'Secret', apiVersion: 'v1', metadata, stringData })
      .catch(() => this.#client.get(loginRef));
  }
}
