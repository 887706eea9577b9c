/**
 * Decides where a pod's CSI volume is mounted, and what its driver is told. Paths are below the kubelet's
 * directory, and the same as a kubelet's, because drivers rely on them. (pkg/volume/csi)
 */

import { hash } from 'node:crypto';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type {
  CSIPersistentVolumeSource,
  PersistentVolume,
  Pod,
  Volume,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CSIDriverSpec } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { volumeNameOf } from '../../controllers/csi/demands.ts';
import { isExclusiveDisk } from '../../controllers/volumes/external-volumes.ts';
import { ConfigError } from '../container/config-error.ts';
import { startAnnotation } from '../local-copy/start-rule.ts';
import type { CsiDraft, DriverFeature } from './csi-api.ts';

export interface CsiVolume {
  readonly pod: Pod;
  /** The name of the PersistentVolume, or of an inline volume in its pod. */
  readonly name: string;
  readonly uniqueName: string;
  readonly source: CSIPersistentVolumeSource;
  /** Null for an inline volume. */
  readonly persistent: PersistentVolume | null;
  readonly isBlock: boolean;
  readonly isReadOnly: boolean;
  /** Whether another node could mount it too, which would corrupt it. */
  readonly isExclusive: boolean;
  readonly target: string;
  readonly staging: string;
}

export const pluginPath = 'plugins/kubernetes.io/csi';

/** CSI's number for each mode: without, and with the driver's feature `multiWriter`. */
const accessModes: Readonly<Record<string, readonly [number, number]>> = {
  ReadWriteOnce: [1, 7],
  ReadWriteOncePod: [1, 6],
  ReadOnlyMany: [3, 3],
  ReadWriteMany: [5, 5],
};

export function hashOf(text: string): string {
  return hash('sha256', text);
}

export function planVolume(pod: Pod, volume: Volume, persistent: PersistentVolume | null): CsiVolume {
  const uid = pod.metadata?.uid ?? '';
  const name = persistent?.metadata?.name ?? volume.name;
  const source = persistent?.spec?.csi ?? inlineSource(pod, volume);
  const isBlock = persistent?.spec?.volumeMode === 'Block';
  // A pod may list a claim several times. They share one mount.
  const { claimName } = volume.persistentVolumeClaim ?? {};
  const mentions = (pod.spec?.volumes ?? [])
    .flatMap((one) => one.persistentVolumeClaim ?? [])
    .filter((one) => one.claimName === claimName);
  return {
    pod,
    name,
    uniqueName: volumeNameOf({ driver: source.driver, handle: source.volumeHandle }),
    source,
    persistent,
    isBlock,
    isReadOnly: source.readOnly === true || (mentions.length > 0 && mentions.every((one) => one.readOnly)),
    isExclusive:
      isExclusiveDisk(persistent as ApiObject | null) &&
      volume.ephemeral === undefined &&
      pod.metadata?.annotations?.[startAnnotation] !== 'true',
    target: isBlock
      ? `${pluginPath}/volumeDevices/publish/${name}/${uid}`
      : `pods/${uid}/volumes/kubernetes.io~csi/${name}/mount`,
    staging: isBlock
      ? `${pluginPath}/volumeDevices/staging/${name}`
      : `${pluginPath}/${source.driver}/${hashOf(source.volumeHandle)}/globalmount`,
  };
}

function inlineSource({ metadata }: Pod, { name, csi }: Volume): CSIPersistentVolumeSource {
  const { nodePublishSecretRef: secret, ...fields } = csi ?? { driver: '' };
  return {
    ...fields,
    volumeHandle: `csi-${hashOf(`${metadata?.uid}${name}`)}`,
    ...(secret && {
      nodePublishSecretRef: { name: secret.name ?? '', namespace: metadata?.namespace ?? '' },
    }),
  };
}

/**
 * Anybody who may create a pod chooses the attributes of its inline volumes. So a driver must allow them.
 * @param spec null if the driver has no CSIDriver
 */
export function requireMode({ persistent, source }: CsiVolume, spec: CSIDriverSpec | null): void {
  const mode = persistent === null ? 'Ephemeral' : 'Persistent';
  if ((spec?.volumeLifecycleModes ?? ['Persistent']).includes(mode)) return;
  throw new ConfigError(
    `volume mode "${mode}" not supported by driver ${source.driver}: ${spec === null ? 'install the driver with its CSIDriver' : 'its CSIDriver must list it in volumeLifecycleModes'}`,
  );
}

export function capabilityOf(
  volume: CsiVolume,
  features: ReadonlySet<DriverFeature>,
): CsiDraft<'Capability'> {
  const { accessModes: [first = 'ReadWriteOnce'] = [], mountOptions = [] } = volume.persistent?.spec ?? {};
  const accessMode = { mode: accessModes[first]?.[features.has('multiWriter') ? 1 : 0] };
  if (volume.isBlock) return { accessMode, block: {} };
  const group = features.has('mountGroup') ? volume.pod.spec?.securityContext?.fsGroup : undefined;
  const mount = {
    fsType: volume.source.fsType,
    mountFlags: mountOptions,
    volumeMountGroup: group?.toString(),
  };
  return { accessMode, mount };
}

/** The facts about the pod replace attributes of the same name, because drivers grant access by them. */
export function attributesOf({ pod, source, persistent }: CsiVolume, spec: CSIDriverSpec | null) {
  const { name = '', namespace = '', uid = '' } = pod.metadata ?? {};
  const ofPod = {
    'csi.storage.k8s.io/pod.name': name,
    'csi.storage.k8s.io/pod.namespace': namespace,
    'csi.storage.k8s.io/pod.uid': uid,
    'csi.storage.k8s.io/serviceAccount.name': pod.spec?.serviceAccountName ?? '',
    'csi.storage.k8s.io/ephemeral': String(persistent === null),
  };
  return { ...source.volumeAttributes, ...(spec?.podInfoOnMount ? ofPod : {}) };
}

/** Returns the group to which the node must give the volume's files; null if they stay as they are. */
export function groupToApply(
  { pod, source, persistent, isBlock, isReadOnly }: CsiVolume,
  spec: CSIDriverSpec | null,
  features: ReadonlySet<DriverFeature>,
): number | null {
  const group = pod.spec?.securityContext?.fsGroup;
  const policy = spec?.fsGroupPolicy;
  if (group === undefined || isBlock || isReadOnly || policy === 'None' || features.has('mountGroup'))
    return null;
  const hasOneWriter = persistent?.spec?.accessModes?.some((one) => one.startsWith('ReadWriteOnce')) ?? true;
  return policy === 'File' || (source.fsType && hasOneWriter) ? Number(group) : null;
}
