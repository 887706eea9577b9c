/**
 * Small plugins: default tolerations of pods, taints of new nodes, finalizers of volumes, and checks of
 * claims and external IPs. (plugin/pkg/admission/defaulttolerationseconds, nodetaint,
 * storage/storageobjectinuseprotection, storage/persistentvolume/resize)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { booleanAt, stringsAt } from '../../api/objects/read-path.ts';
import { nanosOf } from '../../api/quantities.ts';
import type {
  Node,
  PersistentVolumeClaim,
  Pod,
  Service,
  Toleration,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import { isOf, objectOf, oldOf, type Plugin, refuse, withSpec } from './plugin.ts';
import type { Reads } from './reads.ts';

const unwell = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'];

/**
 * Adds tolerations, so that a pod stays for some time on a node that is unreachable or not ready.
 * @param seconds returns the `tolerationSeconds` for new pods. An existing pod keeps its own value
 */
export function defaultTolerationSeconds(seconds: () => number): Plugin {
  return {
    mutate: async (asked) => {
      const { object, operation } = asked;
      const writes = operation === 'CREATE' || operation === 'UPDATE';
      if (object === null || !writes || !isOf(asked, 'pods')) return object;
      const there = objectOf<Pod>(asked).spec?.tolerations ?? [];
      const missing = unwell.filter((key) => !there.some((toleration) => tolerates(toleration, key)));
      if (missing.length === 0) return object;
      const before = (operation === 'UPDATE' ? oldOf<Pod>(asked).spec?.tolerations : undefined) ?? [];
      const made = missing.map(
        (key) =>
          before.find((toleration) => toleration.key === key && tolerates(toleration, key)) ?? {
            key,
            operator: 'Exists',
            effect: 'NoExecute',
            tolerationSeconds: seconds(),
          },
      );
      return withSpec(object, { tolerations: [...there, ...made] });
    },
  };
}

function tolerates({ key = '', effect = '' }: Toleration, wanted: string): boolean {
  return (key === '' || key === wanted) && (effect === '' || effect === 'NoExecute');
}

const notReady = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };

/** Taints a new node, so that no pods are scheduled to it before it is ready. */
export const taintNewNodes: Plugin = {
  mutate: async (asked) => {
    const { object, operation } = asked;
    if (object === null || operation !== 'CREATE' || !isOf(asked, 'nodes')) return object;
    const taints = objectOf<Node>(asked).spec?.taints ?? [];
    if (taints.some(({ key, effect }) => key === notReady.key && effect === notReady.effect)) return object;
    return withSpec(object, { taints: [...taints, notReady] });
  },
};

/** Adds finalizers that keep volumes and claims from being deleted while they are in use. */
export const protectVolumes: Plugin = {
  mutate: async (asked) => {
    const { object, operation } = asked;
    if (object === null || operation !== 'CREATE') return object;
    if (isOf(asked, 'persistentvolumes')) return withFinalizer(object, 'kubernetes.io/pv-protection');
    if (isOf(asked, 'persistentvolumeclaims')) return withFinalizer(object, 'kubernetes.io/pvc-protection');
    if (isOf(asked, 'volumeattributesclasses.storage.k8s.io'))
      return withFinalizer(object, 'kubernetes.io/vac-protection');
    return object;
  },
};

function withFinalizer(object: ApiObject, name: string): ApiObject {
  const finalizers = stringsAt(object, 'metadata', 'finalizers');
  if (finalizers.includes(name)) return object;
  return { ...object, metadata: { ...object.metadata, finalizers: [...finalizers, name] } };
}

/** Refuses to expand a claim unless the claim is bound and its storage class allows expansion. */
export function refuseClaimResize(reads: Reads): Plugin {
  return {
    validate: async (asked) => {
      if (asked.operation !== 'UPDATE' || !isOf(asked, 'persistentvolumeclaims')) return;
      const [next, old] = [objectOf<PersistentVolumeClaim>(asked), oldOf<PersistentVolumeClaim>(asked)];
      if (sizeOf(next) <= sizeOf(old)) return;
      if (old.status?.phase !== 'Bound')
        throw refuse(asked, 'Only bound persistent volume claims can be expanded');
      const beta = old.metadata?.annotations?.['volume.beta.kubernetes.io/storage-class'];
      const found = await reads.get('storageClasses', '', beta ?? (old.spec?.storageClassName || ''));
      if (found !== null && booleanAt(found, 'allowVolumeExpansion') === true) return;
      const why =
        'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize';
      throw refuse(asked, why);
    },
  };
}

function sizeOf({ spec }: PersistentVolumeClaim): bigint {
  return nanosOf(spec?.resources?.requests?.storage);
}

/** Refuses new `externalIPs`. (plugin/pkg/admission/network/denyserviceexternalips) */
export function denyServiceExternalIPs(isEnabled: () => boolean | undefined): Plugin {
  return {
    validate: async (asked) => {
      if (!isOf(asked, 'services') || !isEnabled()) return;
      const before = new Set(oldOf<Service | null>(asked)?.spec?.externalIPs);
      if (objectOf<Service | null>(asked)?.spec?.externalIPs?.some((address) => !before.has(address)))
        throw refuse(asked, 'Use of external IPs is denied by admission control');
    },
  };
}
