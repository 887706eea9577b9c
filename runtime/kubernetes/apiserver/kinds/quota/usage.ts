/**
 * Computes how much of a quota an object uses. Every object adds 1 to the object count of its kind. Pods,
 * services and volume claims also use other resources, such as memory, node ports or storage.
 * (pkg/quota/v1/evaluator/core) Pure.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { Quantities } from '../../../api/quantities.ts';
import type {
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  ScopedResourceSelectorRequirement,
  Service,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import type {
  ExactDeviceRequest,
  ResourceClaimSpec,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import { formatGroupResource, type GroupResource } from '../../../api/status.ts';
import { attributesClassesOf } from '../core/volumes/attributes-class.ts';
import { classAnnotation } from '../core/volumes/claim-spec.ts';
import { maxQuantities, sumQuantities, wholeQuantity } from './amounts.ts';
import { isClassSelected, podIsInScope, podUsage } from './pod-usage.ts';

/** The resources whose usage depends on more than their number. */
const usageByContent = new Map<string, (object: ApiObject, nowMilliseconds: number) => Quantities>([
  ['pods', (object, now) => podUsage(object as unknown as Pod, now)],
  ['services', (object) => serviceUsage(object as unknown as Service)],
  ['persistentvolumeclaims', (object) => claimUsage(object as unknown as PersistentVolumeClaim)],
  ['resourceclaims.resource.k8s.io', ({ spec }) => deviceUsage(spec as ResourceClaimSpec)],
]);

/** @param nowMilliseconds milliseconds since 1970 */
export function usageOf(of: GroupResource, object: ApiObject, nowMilliseconds: number): Quantities {
  return { ...countOf(of), ...usageByContent.get(formatGroupResource(of))?.(object, nowMilliseconds) };
}

/** Whether the metadata of an object is enough for `usageOf`. */
export function isOnlyCounted(of: GroupResource): boolean {
  return !usageByContent.has(formatGroupResource(of));
}

/**
 * Kinds that a quota can name with or without the newer prefix `count/`. The same is true of pods, services
 * and volume claims, but other functions handle those kinds.
 */
const oldNames = new Set(['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets']);

function countOf(of: GroupResource): Quantities {
  const counted = { [`count/${formatGroupResource(of)}`]: '1' };
  return of.group === '' && oldNames.has(of.resource) ? { ...counted, [of.resource]: '1' } : counted;
}

function serviceUsage({ spec }: Service): Quantities {
  const ports = spec?.ports ?? [];
  const isBalanced = spec?.type === 'LoadBalancer';
  const chosen = ports.filter(({ nodePort }) => (nodePort ?? 0) !== 0).length;
  const nodePorts =
    spec?.type === 'NodePort'
      ? ports.length
      : !isBalanced
        ? 0
        : spec?.allocateLoadBalancerNodePorts === false
          ? chosen
          : ports.length;
  return {
    services: '1',
    'services.nodeports': String(nodePorts),
    'services.loadbalancers': isBalanced ? '1' : '0',
  };
}

const deviceClaims = { group: 'resource.k8s.io', resource: 'resourceclaims' };
const devicesSuffix = '.deviceclass.resource.k8s.io/devices';

/** Counts the most devices of each class that the claim can get. */
function deviceUsage({ devices }: ResourceClaimSpec): Quantities {
  const of = ({ deviceClassName, count = 32 }: ExactDeviceRequest) => ({
    [deviceClassName + devicesSuffix]: String(count),
  });
  return sumQuantities(
    (devices?.requests ?? []).map(({ exactly, firstAvailable = [] }) =>
      exactly ? of(exactly) : firstAvailable.map(of).reduce(maxQuantities, {}),
    ),
  );
}

function claimUsage({ metadata, spec, status }: PersistentVolumeClaim): Quantities {
  const ofClass = metadata?.annotations?.[classAnnotation] ?? spec?.storageClassName ?? '';
  const count = { persistentvolumeclaims: '1' };
  const { storage: asked } = spec?.resources?.requests ?? {};
  const { storage: given = '0' } = status?.allocatedResources ?? {};
  // If the request of a claim was reduced, `allocatedResources` can still be larger. Count the larger size.
  const larger =
    asked === undefined ? undefined : maxQuantities({ storage: asked }, { storage: given }).storage;
  const storage: Quantities = larger === undefined ? {} : { 'requests.storage': wholeQuantity(larger) };
  const all = { ...count, ...storage };
  if (ofClass === '') return all;
  const named = Object.entries(all).map(([name, quantity]) => [
    `${ofClass}.storageclass.storage.k8s.io/${name}`,
    quantity,
  ]);
  return { ...all, ...(Object.fromEntries(named) as Quantities) };
}

/** Returns the kinds that must be read to compute a quota. @param names the names in `spec.hard` */
export function resourcesOfQuota(names: readonly string[]): readonly GroupResource[] {
  const found = new Map<string, GroupResource>();
  for (const name of names) {
    const of = resourceOf(name);
    if (of !== null) found.set(formatGroupResource(of), of);
  }
  return [...found.values()];
}

const ofPods =
  /^(?:(?:requests|limits)\.)?(?:cpu|memory|ephemeral-storage)$|^(?:requests\.)?hugepages-|^requests\.[^/]+\//;

function resourceOf(name: string): GroupResource | null {
  if (name.startsWith('count/')) {
    const [resource = '', ...group] = name.slice('count/'.length).split('.');
    return resource === '' ? null : { group: group.join('.'), resource };
  }
  if (name.endsWith(devicesSuffix)) return deviceClaims;
  const isOfClaims = name === 'requests.storage' || name.includes('.storageclass.storage.k8s.io/');
  if (isOfClaims || name === 'persistentvolumeclaims')
    return { group: '', resource: 'persistentvolumeclaims' };
  if (name === 'pods' || ofPods.test(name)) return { group: '', resource: 'pods' };
  if (name === 'services' || name.startsWith('services.')) return { group: '', resource: 'services' };
  return oldNames.has(name) ? { group: '', resource: name } : null;
}

/** Whether a quota counts an object. A quota with scopes counts only pods or volume claims. */
export function countsFor(
  { spec }: Pick<ResourceQuota, 'spec'>,
  of: GroupResource,
  object: ApiObject,
): boolean {
  const scopes: readonly ScopedResourceSelectorRequirement[] = [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
  if (scopes.length === 0) return true;
  if (of.group === '' && of.resource === 'persistentvolumeclaims')
    return scopes.every((scope) => claimIsInScope(object, scope));
  if (of.group !== '' || of.resource !== 'pods') return false;
  return scopes.every((scope) => podIsInScope(object as unknown as Pod, scope));
}

function claimIsInScope(
  claim: ApiObject,
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
): boolean {
  if (scopeName !== 'VolumeAttributesClass') return false;
  const names = attributesClassesOf(claim);
  return (names.length === 0 ? [''] : names).some((name) => isClassSelected(name, operator, values));
}
