/**
 * Keeps a list of manifests in a Secret, so that every node can apply the list. That includes nodes that run
 * another image or cannot reach the source. A ConfigMap would not do, because manifests can contain Secrets.
 */

import { gunzipSync } from 'node:zlib';
import type { StoredRecord } from '../../../base/records/record.ts';
import type { ApiObject, Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Secret } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { decodeFromOrNull, entryFor } from '../../../kubernetes/client/object-records.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { namespace } from '../apply/inventory.ts';
import { objectsIn } from './manifest-list.ts';

const listKey = 'list.json.gz';

export interface Stored<About> {
  /** Facts that the caller stores with the list, such as its revision. */
  readonly about: About;
  readonly objects: readonly ApiObject[];
}

/** All functions reject with `ApiError`. */
export type StoredList<About> = ReturnType<typeof openStoredList<About>>;

/** @param record declares the facts, as the annotation `trivet/manifests` */
export function openStoredList<About>(client: ApiClient, name: string, record: StoredRecord<About, null>) {
  const of = { ...resources.secrets, namespace };
  const findMetadata = async (): Promise<ApiObject | null> =>
    (await client.list({ ...of, metadataOnly: true, fieldSelector: `metadata.name=${name}` })).items[0] ??
    null;
  let known: { readonly version: string; readonly stored: Stored<About> | null } | null = null;
  return {
    /** Reads only the facts about the list, not its objects. Null if there is no list. */
    about: async () => decodeFromOrNull(await findMetadata(), record),
    /** Returns the same value as long as the Secret is unchanged. Null if there is no list. */
    read: async () => {
      const version = (await findMetadata())?.metadata.resourceVersion;
      if (version === undefined) return null;
      if (known?.version !== version)
        known = { version, stored: decode(await client.get({ ...of, name }), record) };
      return known.stored;
    },
    /** Replaces only the facts. */
    describe: async (about: About) => {
      const metadata = { annotations: entryFor(record, about) };
      await client.patch({ ...of, name }, { kind: 'merge', body: { metadata } });
    },
    /** @param packed a `List` as JSON, compressed by gzip */
    write: async (about: About, packed: Uint8Array) => {
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { name, namespace, annotations: entryFor(record, about) },
        data: { [listKey]: Buffer.from(packed).toString('base64') },
      };
      await ((await findMetadata()) === null ? client.create(of, secret) : client.update(of, secret));
    },
  };
}

/** Returns null if the Secret is damaged, so that it is written again. */
function decode<About>(secret: Typed<Secret>, record: StoredRecord<About, null>): Stored<About> | null {
  const about = decodeFromOrNull(secret, record);
  try {
    const text = gunzipSync(Buffer.from(secret.data?.[listKey] ?? '', 'base64')).toString('utf8');
    return about === null ? null : { about, objects: objectsIn(text) };
  } catch {
    return null;
  }
}
