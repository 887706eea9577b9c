/** Trivet's support for the fields of a pod's volumes, of PersistentVolumes and of claims. Pure. */
import { stringAt, stringsAt } from '../../api/objects/read-path.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { featureOff, namesIn, type SupportTable } from './support.ts';

const mountOptions = namesIn('ro rw exec noexec nosuid nodev noatime nodiratime relatime strictatime');

export const volumeFields: SupportTable = {
  Volume: { implemented: 'name' },
  VolumeSource: {
    implemented: `hostPath nfs emptyDir secret persistentVolumeClaim downwardAPI configMap projected ephemeral
      image csi`,
    warned: [
      {
        fields: `awsElasticBlockStore azureDisk azureFile cephfs cinder fc flexVolume flocker
          gcePersistentDisk gitRepo glusterfs iscsi photonPersistentDisk portworxVolume
          quobyte rbd scaleIO storageos vsphereVolume`,
        text: 'Trivet cannot mount this kind of volume, so the pod does not start; use a PVC of the StorageClass "local", a CSI driver, nfs or hostPath',
      },
    ],
  },
  ImageVolumeSource: { implemented: 'reference pullPolicy' },
  HostPathVolumeSource: { implemented: 'path type' },
  EmptyDirVolumeSource: { implemented: 'medium sizeLimit' },
  SecretVolumeSource: { implemented: 'secretName items defaultMode optional' },
  KeyToPath: { implemented: 'key path mode' },
  PersistentVolumeClaimVolumeSource: { implemented: 'claimName readOnly' },
  DownwardAPIVolumeSource: { implemented: 'items defaultMode' },
  DownwardAPIVolumeFile: { implemented: 'path fieldRef resourceFieldRef mode' },
  ObjectFieldSelector: { implemented: 'apiVersion fieldPath' },
  ResourceFieldSelector: { implemented: 'containerName resource divisor' },
  ConfigMapVolumeSource: { implemented: 'items defaultMode optional' },
  LocalObjectReference: { implemented: 'name' },
  ProjectedVolumeSource: { implemented: 'sources defaultMode' },
  VolumeProjection: {
    implemented: 'secret downwardAPI configMap serviceAccountToken',
    warned: [
      featureOff('clusterTrustBundle', 'ClusterTrustBundleProjection'),
      featureOff('podCertificate', 'PodCertificateRequest'),
    ],
  },
  SecretProjection: { implemented: 'items optional' },
  DownwardAPIProjection: { implemented: 'items' },
  ConfigMapProjection: { implemented: 'items optional' },
  ServiceAccountTokenProjection: { implemented: 'audience expirationSeconds path' },
  EphemeralVolumeSource: { implemented: 'volumeClaimTemplate' },
  PersistentVolumeClaimTemplate: { implemented: 'metadata spec' },
  PersistentVolumeClaimSpec: {
    implemented: 'resources volumeName storageClassName',
    warned: [
      {
        fields: 'accessModes',
        text: "a volume from Trivet's provisioner is mounted on one node, so all its pods run there, also with ReadWriteMany or ReadOnlyMany",
        when: (_, claim) =>
          (isLocal(claim) || isReplicated(claim)) &&
          stringsAt(claim, 'accessModes').some((mode) => mode.endsWith('Many')),
      },
      {
        fields: 'selector',
        text: 'if no existing volume matches, Trivet\'s provisioner creates an empty one; set storageClassName to "" to prevent this',
        when: (_, claim) => isLocal(claim),
      },
      {
        fields: 'volumeMode',
        text: "Trivet's provisioner creates only directories; for Block, create a local PersistentVolume with the path of a device",
        when: (mode, claim) => isLocal(claim) && mode === 'Block',
      },
      {
        fields: 'dataSource dataSourceRef',
        text: 'Trivet\'s provisioner copies only a PersistentVolumeClaim, so this claim and its pods wait; name a PVC, such as one from "trivet volumes snapshot"',
        when: (source, claim) => isLocal(claim) && stringAt(source, 'kind') !== 'PersistentVolumeClaim',
      },
      {
        fields: 'volumeAttributesClassName',
        text: "has no effect with Trivet's provisioner; it needs a CSI driver",
        when: (_, claim) => isLocal(claim) || isReplicated(claim),
      },
    ],
  },
  VolumeResourceRequirements: {
    implemented: 'requests',
    warned: [
      {
        fields: 'limits',
        text: "has no effect with Trivet's provisioner, which takes the size from requests.storage",
      },
    ],
  },
  TypedLocalObjectReference: { implemented: 'apiGroup kind name' },
  TypedObjectReference: {
    implemented: 'apiGroup kind name',
    warned: [featureOff('namespace', 'CrossNamespaceVolumeDataSource')],
  },
  PersistentVolume: { implemented: 'metadata spec status' },
  PersistentVolumeSpec: {
    implemented:
      'capacity accessModes claimRef storageClassName volumeMode nodeAffinity volumeAttributesClassName',
    warned: [
      {
        fields: 'persistentVolumeReclaimPolicy',
        text: 'Trivet never recycles a volume, and Delete needs the provisioner that created the volume; the data stays, as with Retain',
        when: (policy, _, volume) => policy === 'Recycle' || (policy === 'Delete' && !isProvisioned(volume)),
      },
      {
        fields: 'mountOptions',
        text: `Trivet applies options only to csi, nfs and local volumes, and to local ones only these: ${mountOptions.join(', ')}; with crun, as in Trivet's images, noexec, nosuid and nodev do not reach containers`,
        when: (_, spec) =>
          /\bno(exec|suid|dev)\b/.test(stringsAt(spec, 'mountOptions').join()) ||
          (spec.nfs === undefined &&
            spec.csi === undefined &&
            (spec.local === undefined ||
              stringsAt(spec, 'mountOptions').some((one) => !mountOptions.includes(one)))),
      },
    ],
  },
  PersistentVolumeSource: {
    implemented: 'hostPath local nfs csi',
    warned: [
      {
        fields: `awsElasticBlockStore azureDisk azureFile cephfs cinder fc flexVolume flocker
          gcePersistentDisk glusterfs iscsi photonPersistentDisk portworxVolume quobyte rbd
          scaleIO storageos vsphereVolume`,
        text: 'Trivet cannot mount this kind of volume, so pods that use it do not start; use csi, local, nfs or hostPath',
      },
    ],
  },
  CSIVolumeSource: { implemented: 'driver readOnly fsType volumeAttributes nodePublishSecretRef' },
  CSIPersistentVolumeSource: {
    implemented: `driver volumeHandle readOnly fsType volumeAttributes controllerPublishSecretRef
      nodeStageSecretRef nodePublishSecretRef controllerExpandSecretRef nodeExpandSecretRef`,
  },
  SecretReference: { implemented: 'name namespace' },
  ModifyVolumeStatus: { implemented: 'targetVolumeAttributesClassName status' },
  NFSVolumeSource: { implemented: 'server path readOnly' },
  LocalVolumeSource: {
    implemented: 'path',
    warned: [
      {
        fields: 'fsType',
        text: 'Trivet does not format or mount devices; name a directory, or use volumeMode Block',
      },
    ],
  },
  ObjectReference: { implemented: 'kind namespace name uid apiVersion resourceVersion fieldPath' },
  VolumeNodeAffinity: { implemented: 'required' },
  PersistentVolumeStatus: { implemented: 'phase message reason lastPhaseTransitionTime' },
  PersistentVolumeClaim: { implemented: 'metadata spec status' },
  PersistentVolumeClaimStatus: {
    implemented: `phase accessModes capacity conditions allocatedResources allocatedResourceStatuses
      currentVolumeAttributesClassName modifyVolumeStatus`,
  },
  PersistentVolumeClaimCondition: {
    implemented: 'type status lastProbeTime lastTransitionTime reason message',
  },
};

/**
 * Whether the claim asks the default class for a volume. `admission/unused-objects.ts` covers further classes
 * with the same provisioner.
 */
function isLocal({ storageClassName = 'local', volumeName }: JsonObject): boolean {
  return storageClassName === 'local' && !volumeName;
}

function isReplicated({ storageClassName }: JsonObject): boolean {
  return storageClassName === 'replicated';
}

function isProvisioned(volume: JsonObject): boolean {
  return stringAt(volume, 'metadata', 'annotations', 'pv.kubernetes.io/provisioned-by') !== '';
}
