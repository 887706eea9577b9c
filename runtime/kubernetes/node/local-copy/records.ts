/** Decides which records the local copy holds, and what they contain. Pure. */
import type { ApiObject, NodeObject } from '../../api/objects/object-bytes.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { isActive } from '../../client/machinery/pod-state.ts';
import type { TokenProjection } from '../volumes/plan-files.ts';
import { namesInVariables, namesInVolumes } from '../volumes/source-names.ts';

/** By `RESOURCE/NAMESPACE/NAME`. The value null says that the object does not exist. */
export type Records = ReadonlyMap<string, unknown>;

/** The copy has a record of these resources only while a pod of this node needs it. */
export const podResources: ReadonlySet<string> = new Set([
  'configmaps',
  'secrets',
  'persistentvolumeclaims',
  'persistentvolumes',
  'runtimeclasses',
  'tokens',
  'strategies',
]);

export function recordKey(
  resource: string,
  { namespace = '', name = '' }: Pick<ApiObject['metadata'], 'namespace' | 'name'>,
): string {
  return `${resource}/${namespace}/${name}`;
}

export function resourceOf(key: string): string {
  return key.slice(0, key.indexOf('/'));
}

/** This record tells a resource without objects from one that the node has never listed. */
export function listedKey(resource: string): string {
  return `listed//${resource}`;
}

export function tokenKey({ metadata }: Pod, { audience = '', path }: TokenProjection): string {
  return `tokens/${metadata?.uid}/${audience}\0${path}`;
}

/** The key of the strategy by which the pod's ReplicaSet is replaced; null for other pods. */
export function strategyKey(pod: Pod): string | null {
  const { kind, apiVersion, name } = controllerOf(pod) ?? {};
  const isReplica = kind === 'ReplicaSet' && apiVersion === 'apps/v1';
  return isReplica ? `strategies/${pod.metadata?.namespace}/${name}` : null;
}

export function runtimeClassKey({ spec }: Pod): string | null {
  return spec?.runtimeClassName ? `runtimeclasses//${spec.runtimeClassName}` : null;
}

/** Returns the key of the PersistentVolume to which a claim of the pod is bound. */
export function volumeKey(records: Records, { metadata }: Pod, claimName: string): string {
  const claim = records.get(`persistentvolumeclaims/${metadata?.namespace}/${claimName}`) as
    | PersistentVolumeClaim
    | undefined;
  return `persistentvolumes//${claim?.spec?.volumeName ?? ''}`;
}

/** Returns the keys of the records that no pod needs. */
export function unneededKeys(records: Records): readonly string[] {
  const pods = [...records].filter(([key]) => resourceOf(key) === 'pods');
  const needed = new Set(pods.flatMap(([, pod]) => neededKeys(records, pod as Pod)));
  return [...records.keys()].filter((key) => podResources.has(resourceOf(key)) && !needed.has(key));
}

function neededKeys(records: Records, pod: Pod): readonly (string | null)[] {
  const { volumes = [], imagePullSecrets = [] } = pod.spec ?? {};
  const inVolumes = namesInVolumes(pod);
  const inVariables = namesInVariables(pod);
  const logins = imagePullSecrets.map(({ name = '' }) => name);
  const claims = volumes.flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
    ephemeral ? `${pod.metadata?.name}-${name}` : (persistentVolumeClaim?.claimName ?? []),
  );
  const ofInline = volumes.flatMap(({ csi }) => csi?.nodePublishSecretRef?.name ?? []);
  const ofDrivers = claims.flatMap((name) => {
    const { csi } = (records.get(volumeKey(records, pod, name)) as PersistentVolume | undefined)?.spec ?? {};
    return [csi?.nodeStageSecretRef, csi?.nodePublishSecretRef].filter((ref) => ref !== undefined);
  });
  const keys = (resource: string, names: readonly string[]) =>
    names.map((name) => `${resource}/${pod.metadata?.namespace}/${name}`);
  return [
    ...keys('configmaps', [...inVolumes.configMaps, ...inVariables.configMaps]),
    ...keys('secrets', [...inVolumes.secrets, ...inVariables.secrets, ...logins, ...ofInline]),
    ...ofDrivers.map(({ namespace, name }) => `secrets/${namespace}/${name}`),
    ...keys('persistentvolumeclaims', claims),
    ...claims.map((name) => volumeKey(records, pod, name)),
    ...inVolumes.tokens.map((projection) => tokenKey(pod, projection)),
    strategyKey(pod),
    runtimeClassKey(pod),
  ];
}

/**
 * Returns the record of an object; null for a pod that must not start again. Leaves out the fields that
 * change in a cluster at rest, so that they cause no writes.
 */
export function recordOf(resource: string, object: ApiObject): ApiObject | null {
  const { resourceVersion, managedFields, ...metadata } = object.metadata;
  if (resource === 'pods' && !isActive(object)) return null;
  if (resource !== 'nodes') return { ...object, metadata };
  const node: NodeObject = object;
  const { addresses = [], daemonEndpoints = {} } = node.status ?? {};
  return { ...object, metadata, status: { addresses, daemonEndpoints } };
}

/** Leaves out pods that have no sandbox yet, because they change again within seconds. */
export function recordsToSave(records: Records): Records {
  return new Map(
    [...records].filter(([key, value]) => resourceOf(key) !== 'pods' || (value as Pod).status?.podIP),
  );
}
