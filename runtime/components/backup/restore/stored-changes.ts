/** Turns the plan of `plan-site.ts` into changes of the datastore's keys. */
import { timeOf } from '../../../base/clock.ts';
import type { ApiKeys } from '../../../cluster/keys/api-keys.ts';
import { prefixEnd } from '../../../datastore/state-machine/model.ts';
import type { StateView } from '../../../datastore/state-machine/reading.ts';
import type { KeyChange } from '../../../datastore/state-machine/renewal.ts';
import {
  type ApiObject,
  decodeFromStore,
  encodeForStore,
} from '../../../kubernetes/api/objects/object-bytes.ts';
import { ValueCipher } from '../../../kubernetes/apiserver/storage/encryption/value-cipher.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { orderPrefix } from './orders.ts';
import { planSite, type SiteRestore } from './plan-site.ts';

export function siteChanges(
  view: StateView,
  restore: SiteRestore,
  apiKeys: ApiKeys | null,
): readonly KeyChange[] {
  const below = (prefix: string) =>
    view.items({ key: Buffer.from(prefix), end: prefixEnd(Buffer.from(prefix)) });
  const all = (kind: string) =>
    below(prefixOf(kind)).map(({ value, modifyRevision }) => decodeFromStore(value, modifyRevision));
  const { removed, written } = planSite(
    {
      claims: all('PersistentVolumeClaim'),
      volumes: all('PersistentVolume'),
      pods: all('Pod'),
      nodes: all('Node'),
    },
    restore,
  );
  const oldOrders = ['ConfigMap', 'Secret'].flatMap((kind) =>
    below(`${prefixOf(kind)}kube-system/${orderPrefix}`),
  );
  return [
    ...[...oldOrders.map(({ key }) => key), ...removed.map(storedKeyOf)].map((key) => ({ key, value: null })),
    ...written.map((object) => {
      const { uid = restore.newUid(), creationTimestamp = timeOf(Date.now()) } = object.metadata;
      const key = storedKeyOf(object);
      const plain = encodeForStore({ ...object, metadata: { ...object.metadata, uid, creationTimestamp } });
      return {
        key,
        value: object.kind === 'Secret' ? new ValueCipher(apiKeys?.secrets ?? []).seal(key, plain) : plain,
      };
    }),
  ];
}

export function storedKeyOf(object: ApiObject): Uint8Array {
  return new TextEncoder().encode(`${prefixOf(object.kind)}${keyOf(object)}`);
}

function prefixOf(kind: string): string {
  return `/registry/${kind === 'Node' ? 'minion' : kind.toLowerCase()}s/`;
}
