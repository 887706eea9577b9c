/**
 * Checks the volume sources that both pods and persistent volumes can have. `check-persistent-volume.ts` adds
 * checks that only persistent volumes need. (pkg/apis/core/validation) Pure.
 */
import { dnsLabel } from '../../../../api/objects/name-rules.ts';
import type {
  PersistentVolumeSource,
  VolumeSource,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue, notSupported, required, tooLong } from '../../field-errors.ts';
import {
  checkFilled,
  checkFilledName,
  checkName,
  checkOneOf,
  checkOptionalName,
  checkOptionalOneOf,
  checkRange,
  when,
} from '../../meta/field-checks.ts';
import { driverName } from '../../meta/names.ts';
import { checkNoBacksteps } from './paths.ts';

/** A check for each type of volume. */
export type SourceChecks<Sources> = {
  readonly [K in keyof Required<Sources>]: (
    source: NonNullable<Sources[K]>,
    field: string,
  ) => readonly FieldError[];
};

type Shared = Exclude<keyof VolumeSource & keyof PersistentVolumeSource, 'csi' | 'iscsi'>;

const hostPathTypes = [
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
];

const managedDisk =
  '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}';
const blobDisk = 'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd';

export const sharedChecks: SourceChecks<{ [K in Shared]: VolumeSource[K] | PersistentVolumeSource[K] }> = {
  hostPath: ({ path, type }, field) =>
    path === ''
      ? [required(`${field}.path`)]
      : [
          ...checkNoBacksteps(path, `${field}.path`),
          ...checkOptionalOneOf(type, `${field}.type`, hostPathTypes),
        ],
  gcePersistentDisk: ({ pdName, partition }, field) => [
    ...checkFilled(pdName, `${field}.pdName`),
    ...checkPartition(partition, field),
  ],
  awsElasticBlockStore: ({ volumeID, partition }, field) => [
    ...checkFilled(volumeID, `${field}.volumeID`),
    ...checkPartition(partition, field),
  ],
  nfs: ({ server, path }, field) => [
    ...checkFilled(server, `${field}.server`),
    ...checkFilled(path, `${field}.path`),
    ...when(!path.startsWith('/'), invalidValue(`${field}.path`, path, 'must be an absolute path')),
  ],
  glusterfs: ({ endpoints, path }, field) => [
    ...checkFilled(endpoints, `${field}.endpoints`),
    ...checkFilled(path, `${field}.path`),
  ],
  flocker: ({ datasetName = '', datasetUUID = '' }, field) => [
    ...when(
      datasetName === '' && datasetUUID === '',
      required(field, 'one of datasetName and datasetUUID is required'),
    ),
    ...when(
      datasetName !== '' && datasetUUID !== '',
      invalidValue(field, 'resource', 'datasetName and datasetUUID can not be specified simultaneously'),
    ),
    ...when(
      datasetName.includes('/'),
      invalidValue(`${field}.datasetName`, datasetName, "must not contain '/'"),
    ),
  ],
  rbd: ({ monitors, image }, field) => [
    ...when((monitors ?? []).length === 0, required(`${field}.monitors`)),
    ...checkFilled(image, `${field}.image`),
  ],
  cephfs: ({ monitors }, field) => when((monitors ?? []).length === 0, required(`${field}.monitors`)),
  cinder: ({ volumeID, secretRef }, field) => [
    ...checkFilled(volumeID, `${field}.volumeID`),
    ...checkReference(secretRef, `${field}.secretRef`),
  ],
  quobyte: ({ registry, tenant = '', volume }, field) => {
    const pairs = 'must be a host:port pair or multiple pairs separated by commas';
    const isPair = (pair: string): boolean => /^(\[[^\][]*\]|[^:\][]*):[^:\][]*$/.test(pair);
    const wrong = registry
      .split(',')
      .filter((pair) => !isPair(pair))
      .map(() => invalidValue(`${field}.registry`, registry, pairs));
    const ofTenant = 'must be a UUID and may not exceed a length of 64 characters';
    const ofPlace =
      registry === ''
        ? [required(`${field}.registry`, pairs)]
        : tenant.length > 64
          ? [required(`${field}.tenant`, ofTenant)]
          : wrong;
    return [...ofPlace, ...checkFilled(volume, `${field}.volume`)];
  },
  fc: ({ targetWWNs = [], wwids = [], lun }, field) => {
    const isNamed = targetWWNs.length > 0;
    const at = `${field}.targetWWNs`;
    return [
      ...when(
        !isNamed && wwids.length === 0,
        required(at, 'must specify either targetWWNs or wwids, but not both'),
      ),
      ...when(
        isNamed && wwids.length > 0,
        invalidValue(at, targetWWNs, 'targetWWNs and wwids can not be specified simultaneously'),
      ),
      ...when(
        isNamed && lun === undefined,
        required(`${field}.lun`, 'lun is required if targetWWNs is specified'),
      ),
      ...(isNamed ? checkRange(lun, `${field}.lun`, 0, 255) : []),
    ];
  },
  flexVolume: ({ driver, options = {} }, field) => [
    ...checkFilled(driver, `${field}.driver`),
    ...Object.keys(options)
      .filter((key) => /\.(kubernetes|k8s)\.io$/.test(`.${key.toLowerCase().split('/', 2)[0]}`))
      .map((key) =>
        invalidValue(`${field}.options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved'),
      ),
  ],
  azureFile: (source, field) => [
    ...checkFilled(source.secretName, `${field}.secretName`),
    ...checkFilled(source.shareName, `${field}.shareName`),
    ...('secretNamespace' in source && typeof source.secretNamespace === 'string'
      ? checkFilled(source.secretNamespace, `${field}.secretNamespace`)
      : []),
  ],
  azureDisk: ({ diskName, diskURI, cachingMode, kind }, field) => {
    const [start, shape] = kind === 'Managed' ? ['/subscriptions/', managedDisk] : ['https://', blobDisk];
    const isWrong = kind !== undefined && !diskURI.startsWith(start);
    return [
      ...checkFilled(diskName, `${field}.diskName`),
      ...checkFilled(diskURI, `${field}.diskURI`),
      ...checkOptionalOneOf(cachingMode, `${field}.cachingMode`, ['None', 'ReadOnly', 'ReadWrite']),
      ...(kind === undefined ? [] : checkOneOf(kind, `${field}.kind`, ['Dedicated', 'Managed', 'Shared'])),
      ...when(isWrong, notSupported(`${field}.diskURI`, diskURI, [shape])),
    ];
  },
  vsphereVolume: ({ volumePath }, field) => checkFilled(volumePath, `${field}.volumePath`),
  photonPersistentDisk: ({ pdID }, field) => checkFilled(pdID, `${field}.pdID`),
  portworxVolume: ({ volumeID }, field) => checkFilled(volumeID, `${field}.volumeID`),
  scaleIO: ({ gateway, system, volumeName }, field) => [
    ...checkFilled(gateway, `${field}.gateway`),
    ...checkFilled(system, `${field}.system`),
    ...checkFilled(volumeName, `${field}.volumeName`),
  ],
  storageos: ({ volumeName, volumeNamespace, secretRef }, field) => [
    ...checkFilledName(dnsLabel, volumeName, `${field}.volumeName`),
    ...checkOptionalName(dnsLabel, volumeNamespace, `${field}.volumeNamespace`),
    ...checkReference(secretRef, `${field}.secretRef`),
  ],
};

/** @param field the field with the driver's name */
export function checkDriver(driver: string, field: string): readonly FieldError[] {
  return [
    ...checkFilled(driver, field),
    ...when(driver.length > 63, tooLong(field, 63)),
    ...checkName(driverName, driver, field),
  ];
}

/**
 * Checks the reference to a secret, if there is one.
 * @param isOfCluster true for a persistent volume. Such a volume has no namespace, so the reference must
 *   contain the secret's namespace. A pod can only use secrets of its own namespace.
 */
export function checkReference(
  reference: { readonly name?: string | undefined; readonly namespace?: string | undefined } | undefined,
  field: string,
  isOfCluster = false,
): readonly FieldError[] {
  if (reference === undefined) return [];
  const namespace = isOfCluster ? checkFilled(reference.namespace, `${field}.namespace`) : [];
  return [...checkFilled(reference.name, `${field}.name`), ...namespace];
}

function checkPartition(partition: number | undefined, field: string): readonly FieldError[] {
  const why = 'must be between 1 and 255, inclusive';
  const isWrong = partition !== undefined && (partition < 0 || partition > 255);
  return when(isWrong, invalidValue(`${field}.partition`, partition, why));
}

/**
 * Checks the name of a CSI driver in objects that refer to it. (pkg/apis/core/validation,
 * ValidateCSIDriverName)
 */
export function checkDriverName(name: string, field: string): readonly FieldError[] {
  return name === '' ? [required(field)] : checkDriver(name, field);
}
