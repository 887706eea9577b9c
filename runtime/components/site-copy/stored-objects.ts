/**
 * Reads objects from this node's replica of the datastore. The API cannot serve here: after a restart without
 * a quorum, it has no access rules and answers nobody. `rights.ts` decides who sees these objects.
 */
import { addressesName } from '../../admin/dashboard.ts';
import { within } from '../../base/within.ts';
import { prefixEnd } from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import type { ObjectLike } from '../../kubernetes/api/objects/object-bytes.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import type { DeploymentSpec } from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJobSpec } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type {
  ConfigMap,
  Container,
  PodSpec,
} from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { type Binding, readBinding } from '../../kubernetes/apiserver/authorization/rbac-index.ts';
import { selectedNodeAnnotation } from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { provisionerAnnotation } from '../../kubernetes/controllers/volumes/local-class.ts';

type Reader = Pick<Store, 'range'>;

/** By their keys in the datastore. */
export type StoredObjects = ReadonlyMap<string, ApiObject>;

/** By the name of the resource. */
export type ObjectsByResource = ReadonlyMap<string, StoredObjects>;

/** Further objects of one resource are left out, and the page says so. */
export const maxObjects = 3_000;
const readsAtOnce = 16;
/** A node without a replica asks the leader, which may be gone. */
const limitMilliseconds = 2_000;
const local = { serializable: true, withoutLeader: true };

const storedAt: Readonly<Record<string, string>> = {
  nodes: 'minions',
  services: 'services/specs',
  ingresses: 'ingress',
  gateways: 'gateway.networking.k8s.io/gateways',
  httproutes: 'gateway.networking.k8s.io/httproutes',
};

export async function readResources(
  store: Reader,
  names: readonly string[],
  previous?: ObjectsByResource | null,
): Promise<ObjectsByResource> {
  const reads = names.map(
    async (name) =>
      [name, await readObjects(store, `${storedAt[name] ?? name}/`, previous?.get(name))] as const,
  );
  return new Map(await Promise.all(reads));
}

/** Reads only the objects that have changed. Returns `previous` itself if none has. */
export async function readObjects(store: Reader, below: string, previous?: StoredObjects | null) {
  const key = Buffer.from(`/registry/${below}`);
  const { items } = await store.range({ key, end: prefixEnd(key), keysOnly: true, limit: maxObjects }, local);
  const objects = new Map<string, ApiObject>();
  let hasChanged = items.length !== previous?.size;
  for (let start = 0; start < items.length; start += readsAtOnce) {
    const reads = items.slice(start, start + readsAtOnce).map(async (item) => {
      const name = Buffer.from(item.key).toString();
      const known = previous?.get(name);
      if (known?.metadata.resourceVersion === String(item.modifyRevision)) return [name, known] as const;
      hasChanged = true;
      return [name, await readObject(store, name)] as const;
    });
    for (const [name, object] of await Promise.all(reads))
      if (object !== null) objects.set(name, trim(object));
  }
  return (hasChanged ? objects : previous) as StoredObjects;
}

/** Returns no bindings if the store does not answer. */
export async function readBindings(store: Reader): Promise<readonly Binding[]> {
  const reading = readObjects(store, 'clusterrolebindings/trivet:user:').catch(() => null);
  return [...((await within(limitMilliseconds, reading))?.values() ?? [])].map(readBinding);
}

/** Returns '' if there is none, or if the store does not answer. */
export async function readPublishedAddress(store: Reader, node: string): Promise<string> {
  const map = await within(limitMilliseconds, readSystemMap(store, addressesName.name)).catch(() => null);
  return new Map(Object.entries(map?.data ?? {})).get(node) ?? '';
}

/** Reads a ConfigMap of `kube-system`. Returns null if there is none. */
export function readSystemMap(store: Reader, name: string): Promise<ObjectLike<ConfigMap> | null> {
  return readObject(store, `/registry/configmaps/kube-system/${name}`);
}

async function readObject(store: Reader, key: string): Promise<ApiObject | null> {
  const [item] = (await store.range({ key: Buffer.from(key) }, local)).items;
  try {
    return item === undefined ? null : decodeFromStore(item.value, item.modifyRevision);
  } catch {
    // One damaged object must not hide all others.
    return null;
  }
}

/** Drops the large fields that the page does not show, such as templates and environment variables. */
function trim(object: ObjectLike<{ spec: Partial<PodSpec & DeploymentSpec & CronJobSpec> }>): ApiObject {
  const { managedFields: _, annotations, ...metadata } = object.metadata;
  const { template, jobTemplate: _job, ...spec } = object.spec ?? {};
  const kept = Object.entries(annotations ?? {}).filter(
    ([name]) =>
      name === selectedNodeAnnotation || name === provisionerAnnotation || /^trivet(\.local)?\//.test(name),
  );
  const images = (containers: readonly Container[] = []) =>
    containers.map(({ name, image, ports }) => ({
      name,
      image,
      ports: ports?.filter((one) => one.hostPort),
    }));
  const ofPod = () => ({
    nodeName: spec.nodeName,
    nodeSelector: spec.nodeSelector,
    affinity: { nodeAffinity: spec.affinity?.nodeAffinity },
    tolerations: spec.tolerations,
    containers: images(spec.containers),
    initContainers: images(spec.initContainers),
    volumes: (spec.volumes ?? []).map(({ name, persistentVolumeClaim, ephemeral }) => ({
      name,
      persistentVolumeClaim,
      ephemeral,
    })),
  });
  const nodeName = template?.spec?.nodeName ?? '';
  // A clone has its own strings. Those of the parser may keep the whole text of the object in memory.
  return structuredClone({
    ...object,
    metadata: { ...metadata, annotations: Object.fromEntries(kept) },
    spec:
      object.kind === 'Pod' ? ofPod() : { ...spec, ...(nodeName && { template: { spec: { nodeName } } }) },
  });
}
