/** Printers for volumes, claims, storage classes and CSI drivers. Pure. */
import { booleanAt, isSet, listAt, objectAt, stringAt, stringsAt } from '../../../api/objects/read-path.ts';
import { className, isDeleted } from '../format.ts';
import type { Printers } from '../printer.ts';
import { age, type Column, column, name, printer, text, wide } from '../printer.ts';

const classAnnotation = 'volume.beta.kubernetes.io/storage-class';

/** Access modes and their short names, in the order in which tables show them. */
const accessModes = [
  ['ReadWriteOnce', 'RWO'],
  ['ReadOnlyMany', 'ROX'],
  ['ReadWriteMany', 'RWX'],
  ['ReadWriteOncePod', 'RWOP'],
] as const;

const volumeMode = wide('VolumeMode', (object) => stringAt(object, 'spec', 'volumeMode') || '<unset>');
const storageClass = column('StorageClass', (object) => {
  const annotations = objectAt(object, 'metadata', 'annotations');
  const isAnnotated = isSet(annotations, classAnnotation);
  return isAnnotated ? stringAt(annotations, classAnnotation) : stringAt(object, 'spec', 'storageClassName');
});
const attributesClass = text('VolumeAttributesClass', 'spec.volumeAttributesClassName', '<unset>');
const phase = column('Status', (object) =>
  isDeleted(object) ? 'Terminating' : stringAt(object, 'status', 'phase'),
);

export const volumePrinters: Printers = {
  '/persistentvolumes': printer([
    name,
    text('Capacity', 'spec.capacity.storage', '0'),
    column('Access Modes', (volume) => formatModes(listAt(volume, 'spec', 'accessModes'))),
    text('Reclaim Policy', 'spec.persistentVolumeReclaimPolicy'),
    phase,
    column('Claim', (volume) => {
      const claim = objectAt(volume, 'spec', 'claimRef');
      const isClaimed = isSet(volume, 'spec', 'claimRef');
      return isClaimed ? `${stringAt(claim, 'namespace')}/${stringAt(claim, 'name')}` : '';
    }),
    storageClass,
    attributesClass,
    text('Reason', 'status.reason'),
    age,
    volumeMode,
  ]),
  '/persistentvolumeclaims': printer([
    name,
    phase,
    text('Volume', 'spec.volumeName'),
    column('Capacity', (claim) =>
      isBound(claim) ? stringAt(claim, 'status', 'capacity', 'storage') || '0' : '',
    ),
    column('Access Modes', (claim) =>
      isBound(claim) ? formatModes(listAt(claim, 'status', 'accessModes')) : '',
    ),
    storageClass,
    attributesClass,
    age,
    volumeMode,
  ]),
  'storage.k8s.io/storageclasses': printer([
    className(
      'storageclass.kubernetes.io/is-default-class',
      'storageclass.beta.kubernetes.io/is-default-class',
    ),
    text('Provisioner', 'provisioner'),
    text('ReclaimPolicy', 'reclaimPolicy', 'Delete'),
    text('VolumeBindingMode', 'volumeBindingMode', 'Immediate'),
    column('AllowVolumeExpansion', (object) => booleanAt(object, 'allowVolumeExpansion') ?? false),
    age,
  ]),
  'storage.k8s.io/volumeattachments': printer([
    name,
    column('Attacher', (object) => stringAt(object, 'spec', 'attacher'), { format: 'name' }),
    text('PV', 'spec.source.persistentVolumeName'),
    text('Node', 'spec.nodeName'),
    flag('Attached', false, 'status', 'attached'),
    age,
  ]),
  'storage.k8s.io/volumeattributesclasses': printer([name, text('DriverName', 'driverName'), age]),
  'storage.k8s.io/csidrivers': printer([
    name,
    flag('AttachRequired', true, 'spec', 'attachRequired'),
    flag('PodInfoOnMount', false, 'spec', 'podInfoOnMount'),
    flag('StorageCapacity', false, 'spec', 'storageCapacity'),
    column('TokenRequests', (driver) =>
      isSet(driver, 'spec', 'tokenRequests')
        ? listAt(driver, 'spec', 'tokenRequests')
            .map((request) => stringAt(request, 'audience'))
            .join(',')
        : '<unset>',
    ),
    flag('RequiresRepublish', false, 'spec', 'requiresRepublish'),
    column('Modes', (driver) => stringsAt(driver, 'spec', 'volumeLifecycleModes').join(',') || '<none>'),
    age,
  ]),
  'storage.k8s.io/csinodes': printer([
    name,
    column('Drivers', (node) => listAt(node, 'spec', 'drivers').length, { type: 'integer' }),
    age,
  ]),
};

function flag(title: string, otherwise: boolean, ...path: readonly string[]): Column {
  return column(title, (object) => booleanAt(object, ...path) ?? otherwise, { type: 'boolean' });
}

function isBound(claim: unknown): boolean {
  return stringAt(claim, 'spec', 'volumeName') !== '';
}

function formatModes(modes: readonly unknown[]): string {
  return accessModes
    .filter(([mode]) => modes.includes(mode))
    .map(([, short]) => short)
    .join(',');
}
