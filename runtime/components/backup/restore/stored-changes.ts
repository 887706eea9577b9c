/** Turns the plan of `plan-site.ts` into changes of the datastore's keys. */
import { timeOf } from '../../../base/clock.ts';
import { dateNow } from '../../../base/host/time.ts';
import type { ApiKeys } from '../../../cluster/keys/api-keys.ts';
import { prefixEnd } from '../../../datastore/state-machine/model.ts';
import type { StateView } from '../../../datastore/state-machine/reading.ts';
import type { KeyChange } from '../../../datastore/state-machine/renewal.ts';
import type { Store } from '../../../datastore/store.ts';
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import {
  type ApiObject,
  decodeFromStore,
  encodeForStore,
} from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { ValueCipher } from '../../../kubernetes/apiserver/storage/encryption/value-cipher.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { orderPrefix } from './orders.ts';
import { holdOutsideVolumes, planSite, type SiteRestore } from './plan-site.ts';

/**
 * Drops the orders: the recovering member may have missed their end, and repeating one would erase all that
 * was written since. Replacements stay, because they notice the new cluster, and clean up.
 */
export function recoveryChanges(view: StateView): readonly KeyChange[] {
  const prefix = Buffer.from(`${prefixOf('ConfigMap')}kube-system/${orderPrefix}`);
  return view
    .items({ key: prefix, end: prefixEnd(prefix) })
    .map(({ value, modifyRevision }) => decodeFromStore(value, modifyRevision))
    .filter(({ data }: ObjectLike<ConfigMap>) => data?.order !== undefined)
    .flatMap((order) =>
      ['ConfigMap', 'Secret'].map((kind) => ({ key: storedKeyOf({ ...order, kind }), value: null })),
    );
}

/** @param restore null if the volumes stay as they are */
export function siteChanges(
  view: StateView,
  restore: SiteRestore | null,
  apiKeys: ApiKeys | null,
): readonly KeyChange[] {
  const below = (prefix: string) =>
    view.items({ key: Buffer.from(prefix), end: prefixEnd(Buffer.from(prefix)) });
  const all = (kind: string) =>
    below(prefixOf(kind)).map(({ value, modifyRevision }) => decodeFromStore(value, modifyRevision));
  // These restores may have ended after the backup. Repeating one would erase all that was written since.
  const oldOrders = ['ConfigMap', 'Secret'].flatMap((kind) =>
    below(`${prefixOf(kind)}kube-system/${orderPrefix}`),
  );
  const always = [
    // Attachments describe the old machines. Detaching could take a disk from one that still runs.
    ...[...oldOrders, ...below(prefixOf('VolumeAttachment'))].map(({ key }) => ({ key, value: null })),
    ...holdOutsideVolumes(all('PersistentVolume')).map((one) => ({
      key: storedKeyOf(one),
      value: encodeForStore(one),
    })),
  ];
  if (restore === null) return always;
  const { removed, written } = planSite(
    {
      claims: all('PersistentVolumeClaim'),
      volumes: all('PersistentVolume'),
      pods: all('Pod'),
      nodes: all('Node'),
      classes: all('StorageClass'),
    },
    restore,
  );
  return [
    ...always,
    ...removed.map(storedKeyOf).map((key) => ({ key, value: null })),
    ...written.map((object) => {
      const { uid = restore.newUid(), creationTimestamp = timeOf(dateNow()) } = object.metadata;
      const key = storedKeyOf(object);
      const plain = encodeForStore({ ...object, metadata: { ...object.metadata, uid, creationTimestamp } });
      return {
        key,
        value: object.kind === 'Secret' ? new ValueCipher(apiKeys?.secrets ?? []).seal(key, plain) : plain,
      };
    }),
  ];
}

/**
 * Writes objects at once, past the API, which can neither unbind a claim nor change several objects together.
 * Returns false, and writes nothing, if one of them has changed since it was read.
 */
export async function replaceObjects(store: Store, objects: readonly ApiObject[]): Promise<boolean> {
  const { succeeded } = await store.transact({
    compare: objects.map((one) => ({
      target: 'modifyRevision',
      key: storedKeyOf(one),
      is: Number(one.metadata.resourceVersion),
    })),
    success: objects.map((one) => ({
      operation: 'put',
      key: storedKeyOf(one),
      value: new Uint8Array(encodeForStore(one)),
    })),
  });
  return succeeded;
}

function storedKeyOf(object: ApiObject): Uint8Array {
  return new TextEncoder().encode(`${prefixOf(object.kind)}${keyOf(object)}`);
}

function prefixOf(kind: string): string {
  const irregular: Readonly<Record<string, string>> = { Node: 'minions', StorageClass: 'storageclasses' };
  return `/registry/${irregular[kind] ?? `${kind.toLowerCase()}s`}/`;
}
