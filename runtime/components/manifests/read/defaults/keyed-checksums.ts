/**
 * Replaces the checksum of `restart-on-change.ts` by one with a secret key of the site. Whoever may read pods
 * could otherwise guess a short Secret. A list has the plain checksum, but it has the Secrets too.
 */
import { createHmac } from 'node:crypto';
import { randomBytes } from '../../../../base/host/random.ts';
import type { ApiObject } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt, stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { ApiError } from '../../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { resources } from '../../../../kubernetes/client/object-ref.ts';
import { namespace } from '../../apply/inventory.ts';
import { type AnyObject, withField } from '../../objects/edit-object.ts';
import { referencesOf, titleOf } from '../../objects/references.ts';
import { checksumField } from './restart-on-change.ts';

const metadata = { namespace, name: 'trivet-checksum-key' };

export class KeyedChecksums {
  /** The Secrets that use the site's own values. Those change without a release, so their content counts. */
  followed: readonly AnyObject[] = [];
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
    const keyed = createHmac('sha256', this.#key).update(plain);
    for (const { metadata } of this.followed.filter((secret) => uses(manifest, secret))) {
      const ref = {
        ...resources.secrets,
        namespace: metadata.namespace || 'default',
        name: metadata.name ?? '',
      };
      keyed.update(JSON.stringify(Object.entries(objectAt(await this.#client.find(ref), 'data')).sort()));
    }
    return withField(manifest, checksumField, keyed.digest('hex').slice(0, plain.length));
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

/** Whether the workload restarts with the Secret's content. */
export function uses(workload: AnyObject, secret: AnyObject): boolean {
  return (
    stringAt(workload, ...checksumField) !== '' &&
    referencesOf(workload).some(({ title }) => title === titleOf(secret))
  );
}

function usesSecret(workload: ApiObject): boolean {
  return referencesOf(workload).some(({ title }) => title.startsWith('Secret '));
}
