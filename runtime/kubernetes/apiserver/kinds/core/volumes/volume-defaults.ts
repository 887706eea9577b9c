/**
 * The defaults of volumes and of PersistentVolumeClaims. (k8s.io/kubernetes/pkg/apis/core/v1/defaults.go)
 * Pure.
 */
import type {
  DownwardAPIVolumeFile,
  PersistentVolumeClaimSpec,
  Volume,
  VolumeProjection,
  VolumeSource,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { each, withChanged, withDefaults } from '../../meta/set-defaults.ts';
import { setResourcesDefaults } from '../pods/container-defaults.ts';
import { defaultPullPolicy } from '../pods/image-name.ts';

/** 0644 in octal. */
const defaultFileMode = 420;

export const rbdDefaults = { pool: 'rbd', user: 'admin', keyring: '/etc/ceph/keyring' };
export const iscsiDefaults = { iscsiInterface: 'default' };
export const scaleIoDefaults = { storageMode: 'ThinProvisioned', fsType: 'xfs' };
export const azureDiskDefaults = {
  cachingMode: 'ReadWrite',
  fsType: 'ext4',
  readOnly: false,
  kind: 'Shared',
};
/** The empty type means that the path is not checked before it is mounted. */
export const hostPathDefaults = { type: '' };

export function setVolumeDefaults(volume: Volume): Volume {
  const { name: _, ...source } = volume;
  const isEmpty = Object.values(source).every((value) => value === undefined || value === null);
  return isEmpty ? { ...volume, emptyDir: {} } : { ...volume, ...setSourceDefaults(source) };
}

export function setClaimSpecDefaults(spec: PersistentVolumeClaimSpec): PersistentVolumeClaimSpec {
  const filled = withDefaults(spec, { volumeMode: 'Filesystem' });
  return withChanged(filled, { resources: setResourcesDefaults });
}

function setSourceDefaults(source: VolumeSource): VolumeSource {
  return withChanged(source, {
    // A stored template can have `image` beside another source. A default would change that template.
    image: (volume) =>
      Object.keys(source).length === 1
        ? withDefaults(volume, { pullPolicy: defaultPullPolicy(volume.reference ?? '') })
        : volume,
    hostPath: (volume) => withDefaults(volume, hostPathDefaults),
    secret: (volume) => withDefaults(volume, { defaultMode: defaultFileMode }),
    configMap: (volume) => withDefaults(volume, { defaultMode: defaultFileMode }),
    downwardAPI: (volume) =>
      withChanged(withDefaults(volume, { defaultMode: defaultFileMode }), { items: each(setFileDefaults) }),
    projected: (volume) =>
      withChanged(withDefaults(volume, { defaultMode: defaultFileMode }), {
        sources: each(setProjectionDefaults),
      }),
    iscsi: (volume) => withDefaults(volume, iscsiDefaults),
    rbd: (volume) => withDefaults(volume, rbdDefaults),
    azureDisk: (volume) => withDefaults(volume, azureDiskDefaults),
    scaleIO: (volume) => withDefaults(volume, scaleIoDefaults),
    ephemeral: (volume) =>
      withChanged(volume, {
        volumeClaimTemplate: (template) => withChanged(template, { spec: setClaimSpecDefaults }),
      }),
  });
}

function setProjectionDefaults(projection: VolumeProjection): VolumeProjection {
  return withChanged(projection, {
    downwardAPI: (source) => withChanged(source, { items: each(setFileDefaults) }),
    serviceAccountToken: (source) => withDefaults(source, { expirationSeconds: 3600 }),
  });
}

function setFileDefaults(file: DownwardAPIVolumeFile): DownwardAPIVolumeFile {
  return withChanged(file, { fieldRef: (selector) => withDefaults(selector, { apiVersion: 'v1' }) });
}
