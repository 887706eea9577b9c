/**
 * Rewrites the templates that Kubernetes 1.32 stored with `creationTimestamp: null`. It writes past the API,
 * so no webhook and no default can change a template, the generation stays, and no pod restarts.
 */

import { orNull } from '../../base/or-null.ts';
import { hasTemplateTimestamp } from '../../base/previous-version.ts';
import type { KeyValue } from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import { decodeFromStore, encodeForStore } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Registry } from '../../kubernetes/api/schemas/registry.ts';
import type { ClusterMigration } from '../migration.ts';

/** The folders below `/registry/` whose objects have templates. `controllers` has ReplicationControllers. */
const folders = 'controllers cronjobs daemonsets deployments jobs pods podtemplates replicasets statefulsets';
const pageSize = 100;

export const rewriteTemplates: ClusterMigration = {
  name: 'template-form',
  protocol: 2,
  run: async ({ objects }) => {
    let registry: Registry | undefined;
    for (const folder of folders.split(' '))
      for await (const found of itemsBelow(objects, `/registry/${folder}`)) {
        let item: KeyValue | undefined = found;
        while (item !== undefined && isOld(item)) {
          registry ??= await loadRegistry();
          item = await rewrite(objects, item, registry);
        }
      }
  },
};

async function* itemsBelow(store: Store, folder: string): AsyncGenerator<KeyValue> {
  let key = Buffer.from(`${folder}/`);
  for (;;) {
    const { items } = await store.range({ key, end: Buffer.from(`${folder}0`), limit: pageSize });
    const last = items.at(-1);
    if (last === undefined) return;
    yield* items;
    key = Buffer.concat([last.key, Buffer.of(0)]);
  }
}

/** An object that cannot be decoded is left alone, so that it does not block the later migrations. */
function isOld({ value }: KeyValue): boolean {
  return orNull(() => hasTemplateTimestamp(decodeFromStore(value, 0))) ?? false;
}

/** The schemas are large, and most sites have no such template. */
async function loadRegistry(): Promise<Registry> {
  const { readGenerated, typesFile } = await import('../../kubernetes/api/schemas/generated-files.ts');
  const { Registry } = await import('../../kubernetes/api/schemas/registry.ts');
  return new Registry(readGenerated(typesFile).toString());
}

/** Returns the newer item if another write came first. */
async function rewrite(store: Store, item: KeyValue, registry: Registry): Promise<KeyValue | undefined> {
  const { normalizeObject } = await import('../../kubernetes/apiserver/handlers/served-kind.ts');
  const { key, modifyRevision } = item;
  const value = encodeForStore(normalizeObject(registry, decodeFromStore(item.value, 0)));
  const { succeeded } = await store.transact({
    compare: [{ target: 'modifyRevision', key, is: modifyRevision }],
    success: [{ operation: 'put', key, value }],
  });
  return succeeded ? undefined : (await store.range({ key })).items[0];
}
