/** Checks the volumes of a pod. (pkg/apis/core/validation, ValidateVolumes) Pure. */
import { dnsLabel, dnsSubdomain } from '../../../../api/objects/name-rules.ts';
import { compareQuantities } from '../../../../api/quantities.ts';
import type { Volume, VolumeSource } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, forbiddenField, invalidValue, required } from '../../field-errors.ts';
import {
  checkFilled,
  checkFilledName,
  checkFilledOneOf,
  checkOptionalName,
  inList,
  when,
} from '../../meta/field-checks.ts';
import { checkInitiatorLength, checkIscsi } from '../volumes/check-iscsi.ts';
import type { SourceChecks } from '../volumes/check-sources.ts';
import { checkDriver, sharedChecks } from '../volumes/check-sources.ts';
import { checkClaimTemplate } from '../volumes/claim-spec.ts';
import { checkDescendingPath } from '../volumes/paths.ts';
import { pullPolicies } from './check-container.ts';
import { checkConfigMap, checkDownwardApi, checkProjected, checkSecret } from './check-file-volumes.ts';
import type { Volumes } from './check-mounts.ts';

/** @param podName null for a template, because the names of its pods are not known yet */
export function checkVolumes(
  volumes: readonly Volume[] | undefined,
  podName: string | null,
  field: string,
): { readonly errors: readonly FieldError[]; readonly valid: Volumes } {
  const valid = new Map<string, VolumeSource>();
  const ephemeralNames = new Set(
    (volumes ?? []).filter(({ ephemeral }) => ephemeral !== undefined).map(({ name }) => name),
  );
  const errors = inList(volumes, field, (volume, at) => {
    const own = [
      ...checkSource(volume, podName, at),
      ...checkFilledName(dnsLabel, volume.name, `${at}.name`),
      ...when(valid.has(volume.name), duplicate(`${at}.name`, volume.name)),
    ];
    if (own.length === 0) valid.set(volume.name, volume);
    return [...own, ...checkClaimNotMade(volume, podName, ephemeralNames, at)];
  });
  return { errors, valid };
}

/**
 * The check for each type of volume, in the order of kube-apiserver. If a volume has two sources, the error
 * is for the second one.
 */
const checks: SourceChecks<VolumeSource> = {
  emptyDir: ({ sizeLimit }, field) =>
    when(
      sizeLimit !== undefined && compareQuantities(sizeLimit, '0') < 0,
      forbiddenField(`${field}.sizeLimit`, 'SizeLimit field must be a valid resource quantity'),
    ),
  hostPath: sharedChecks.hostPath,
  gitRepo: ({ repository, directory }, field) => [
    ...checkFilled(repository, `${field}.repository`),
    ...checkDescendingPath(directory, `${field}.directory`),
  ],
  gcePersistentDisk: sharedChecks.gcePersistentDisk,
  awsElasticBlockStore: sharedChecks.awsElasticBlockStore,
  secret: checkSecret,
  nfs: sharedChecks.nfs,
  iscsi: checkIscsi,
  glusterfs: sharedChecks.glusterfs,
  flocker: sharedChecks.flocker,
  persistentVolumeClaim: ({ claimName }, field) => checkFilled(claimName, `${field}.claimName`),
  rbd: sharedChecks.rbd,
  cinder: sharedChecks.cinder,
  cephfs: sharedChecks.cephfs,
  quobyte: sharedChecks.quobyte,
  downwardAPI: checkDownwardApi,
  fc: sharedChecks.fc,
  flexVolume: sharedChecks.flexVolume,
  configMap: checkConfigMap,
  azureFile: sharedChecks.azureFile,
  vsphereVolume: sharedChecks.vsphereVolume,
  photonPersistentDisk: sharedChecks.photonPersistentDisk,
  portworxVolume: sharedChecks.portworxVolume,
  azureDisk: sharedChecks.azureDisk,
  storageos: sharedChecks.storageos,
  projected: checkProjected,
  scaleIO: sharedChecks.scaleIO,
  csi: ({ driver, nodePublishSecretRef }, field) => {
    const name = nodePublishSecretRef?.name ?? '';
    const isMissing = nodePublishSecretRef !== undefined && name === '';
    return [
      ...checkDriver(driver, `${field}.driver`),
      ...when(isMissing, required(`${field}.nodePublishSecretRef.name`)),
      ...checkOptionalName(dnsSubdomain, name, `${field}.name`),
    ];
  },
  ephemeral: ({ volumeClaimTemplate }, field) =>
    volumeClaimTemplate === undefined
      ? [required(`${field}.volumeClaimTemplate`)]
      : checkClaimTemplate(volumeClaimTemplate, `${field}.volumeClaimTemplate`),
  image: ({ pullPolicy }, field) => checkFilledOneOf(pullPolicy, `${field}.pullPolicy`, pullPolicies),
};

/** The types of volumes that a pod can have. */
const kinds = Object.keys(checks) as readonly (keyof VolumeSource)[];

/** The odd names that kube-apiserver uses in the error for a second source. */
const oddNames: Readonly<Record<string, string>> = { cephfs: 'cephFS', downwardAPI: 'downwarAPI' };

function checkSource(volume: Volume, podName: string | null, field: string): readonly FieldError[] {
  const [first, ...others] = kinds.filter((kind) => volume[kind] !== undefined);
  if (first === undefined) return [required(field, 'must specify a volume type')];
  const check = checks[first] as (source: object, field: string) => readonly FieldError[];
  const claim = `${podName}-${volume.name}`;
  return [
    // In these errors, kube-apiserver writes `persistentDisk` instead of `gcePersistentDisk`.
    ...check(volume[first]!, `${field}.${first === 'gcePersistentDisk' ? 'persistentDisk' : first}`),
    ...(first === 'image' && podName !== null
      ? checkFilled(volume.image?.reference, `${field}.image.reference`)
      : []),
    ...(volume.iscsi === undefined
      ? []
      : checkInitiatorLength(volume.iscsi, volume.name, `${field}.name`, volume.name)),
    ...others.map((kind) =>
      forbiddenField(`${field}.${oddNames[kind] ?? kind}`, 'may not specify more than 1 volume type'),
    ),
    ...(first === 'ephemeral' && podName && volume.name !== ''
      ? dnsSubdomain(claim).map((why) =>
          invalidValue(`${field}.name`, volume.name, `PVC name ${JSON.stringify(claim)}: ${why}`),
        )
      : []),
  ];
}

/**
 * Refuses a volume that refers to a claim generated for one of the pod's own ephemeral volumes. Such a claim
 * can be used only through its ephemeral volume.
 */
function checkClaimNotMade(
  { persistentVolumeClaim }: Volume,
  podName: string | null,
  ephemeralNames: ReadonlySet<string>,
  field: string,
): readonly FieldError[] {
  const name = persistentVolumeClaim?.claimName;
  if (!podName || name === undefined || !name.startsWith(`${podName}-`)) return [];
  const why = 'must not reference a PVC that gets created for an ephemeral volume';
  const isMade = ephemeralNames.has(name.slice(podName.length + 1));
  return when(isMade, invalidValue(`${field}.persistentVolumeClaim.claimName`, name, why));
}
