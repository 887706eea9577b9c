/**
 * Replaces the checksum of `restart-on-change.ts` by one with a secret key of the site. Whoever may read pods
 * could otherwise guess a short Secret. A list has the plain checksum, but it has the Secrets too.
 */
import { createHmac } from 'node:crypto';
import { randomBytes } from '../../../../base/host/random.ts';
import type { ApiObject } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { ApiError } from '../../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { resources } from '../../../../kubernetes/client/object-ref.ts';
import { namespace } from '../../apply/inventory.ts';
import { withField } from '../../objects/edit-object.ts';
import { referencesOf } from '../../objects/references.ts';
import { checksumField } from './restart-on-change.ts';

const metadata = { namespace, name: 'trivet-checksum-key' };

export class KeyedChecksums {
  readonly #client: ApiClient;
  #key = '';

  constructor(client: ApiClient) {
    this.#client = client;
  }

  /** An applied plain checksum stays until its content changes, so that no pod restarts for it. */
  async of(manifest: ApiObject, live: ApiObject | null): Promise<ApiObject> {
    const plain = stringAt(manifest, ...checksumField);
    if (plain === '' || !usesSecret(manifest) || stringAt(live, ...checksumField) === plain) return manifest;
    this.#key ||= await this.#provideKey();
    const keyed = createHmac('sha256', this.#key).update(plain).digest('hex').slice(0, plain.length);
    return withField(manifest, checksumField, keyed);
  }

  async #provideKey(): Promise<string> {
    const ref = { ...resources.secrets, ...metadata };
    const data = { key: randomBytes(32).toString('base64') };
    const secret =
      (await this.#client.find(ref)) ??
      (await this.#client
        .create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata, immutable: true, data })
        .catch((error: unknown) =>
          error instanceof ApiError && error.reason === 'AlreadyExists'
            ? this.#client.get(ref)
            : Promise.reject(error),
        ));
    return secret?.data?.key ?? '';
  }
}

function usesSecret(workload: ApiObject): boolean {
  return referencesOf(workload).some(({ title }) => title.startsWith('Secret '));
}
