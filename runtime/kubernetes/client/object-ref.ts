/** The names of resources, and the request paths of objects. Pure. */
import type { ObjectMetadata } from '../api/objects/object-bytes.ts';
import type { WithMetadata } from '../api/objects/object-state.ts';
import type * as admissionregistration from '../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type * as apps from '../api/schemas/generated/types/api-apps-v1.ts';
import type * as batch from '../api/schemas/generated/types/api-batch-v1.ts';
import type * as certificates from '../api/schemas/generated/types/api-certificates-v1.ts';
import type * as coordination from '../api/schemas/generated/types/api-coordination-v1.ts';
import type * as core from '../api/schemas/generated/types/api-core-v1.ts';
import type * as discovery from '../api/schemas/generated/types/api-discovery-v1.ts';
import type * as flowcontrol from '../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type * as networking from '../api/schemas/generated/types/api-networking-v1.ts';
import type * as node from '../api/schemas/generated/types/api-node-v1.ts';
import type * as policy from '../api/schemas/generated/types/api-policy-v1.ts';
import type * as rbac from '../api/schemas/generated/types/api-rbac-v1.ts';
import type * as scheduling from '../api/schemas/generated/types/api-scheduling-v1.ts';
import type * as storage from '../api/schemas/generated/types/api-storage-v1.ts';
import type * as apiextensions from '../api/schemas/generated/types/apiextensions-v1.ts';
import type * as apiregistration from '../api/schemas/generated/types/apiregistration-v1.ts';

export interface ResourceName {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

declare const objectType: unique symbol;

/** A resource whose objects have this type. Clients and informers infer their results from it. */
export interface Resource<Type = unknown> extends ResourceName {
  /** Exists only for the compiler. */
  readonly [objectType]?: Type;
}

export interface ObjectRef<Type = unknown> extends Resource<Type> {
  /** '' for objects without a namespace. */
  readonly namespace: string;
  readonly name: string;
  /** Default: none, so the path is that of the object itself. */
  readonly subresource?: string;
}

/** Names are percent-encoded, so that a `/` or `?` in a name does not lead to another path. */
export function pathOf(
  { group, version, resource }: ResourceName,
  {
    namespace,
    name = '',
    subresource = '',
  }: { readonly namespace: string; readonly name?: string; readonly subresource?: string },
): string {
  const parts = [
    ...(group === '' ? ['api', version] : ['apis', group, version]),
    ...(namespace === '' ? [] : ['namespaces', namespace]),
    resource,
    ...(name === '' ? [] : [name]),
    ...(subresource === '' ? [] : [subresource]),
  ];
  return `/${parts.map(encodeURIComponent).join('/')}`;
}

export function refIn<Type>(
  of: Resource<Type>,
  { namespace = '', name = '' }: ObjectMetadata,
): ObjectRef<Type> {
  const { group, version, resource } = of;
  return { group, version, resource, namespace, name };
}

/** The key of an object on a work queue: `NAMESPACE/NAME`, or `NAME`. */
export function keyOf({ metadata: { namespace = '', name = '' } = {} }: NonNullable<WithMetadata>): string {
  return namespace === '' ? name : `${namespace}/${name}`;
}

export function splitKey(key: string): { readonly namespace: string; readonly name: string } {
  const at = key.indexOf('/');
  return at < 0 ? { namespace: '', name: key } : { namespace: key.slice(0, at), name: key.slice(at + 1) };
}

/** @param resource the plural in lower case, as in the path */
export function defineResource<Type>(group: string, version: string, resource: string): Resource<Type> {
  return { group, version, resource };
}

/** The resources that the controllers use. */
export const resources = {
  admissionPolicies: defineResource<admissionregistration.ValidatingAdmissionPolicy>(
    'admissionregistration.k8s.io',
    'v1',
    'validatingadmissionpolicies',
  ),
  apiServices: defineResource<apiregistration.APIService>('apiregistration.k8s.io', 'v1', 'apiservices'),
  customResourceDefinitions: defineResource<apiextensions.CustomResourceDefinition>(
    'apiextensions.k8s.io',
    'v1',
    'customresourcedefinitions',
  ),
  csiDrivers: defineResource<storage.CSIDriver>('storage.k8s.io', 'v1', 'csidrivers'),
  csiStorageCapacities: defineResource<storage.CSIStorageCapacity>(
    'storage.k8s.io',
    'v1',
    'csistoragecapacities',
  ),
  volumeAttachments: defineResource<storage.VolumeAttachment>('storage.k8s.io', 'v1', 'volumeattachments'),
  csiNodes: defineResource<storage.CSINode>('storage.k8s.io', 'v1', 'csinodes'),
  storageClasses: defineResource<storage.StorageClass>('storage.k8s.io', 'v1', 'storageclasses'),
  controllerRevisions: defineResource<apps.ControllerRevision>('apps', 'v1', 'controllerrevisions'),
  daemonSets: defineResource<apps.DaemonSet>('apps', 'v1', 'daemonsets'),
  deployments: defineResource<apps.Deployment>('apps', 'v1', 'deployments'),
  events: defineResource<core.Event>('', 'v1', 'events'),
  replicaSets: defineResource<apps.ReplicaSet>('apps', 'v1', 'replicasets'),
  statefulSets: defineResource<apps.StatefulSet>('apps', 'v1', 'statefulsets'),
  configMaps: defineResource<core.ConfigMap>('', 'v1', 'configmaps'),
  namespaces: defineResource<core.Namespace>('', 'v1', 'namespaces'),
  cronJobs: defineResource<batch.CronJob>('batch', 'v1', 'cronjobs'),
  jobs: defineResource<batch.Job>('batch', 'v1', 'jobs'),
  nodes: defineResource<core.Node>('', 'v1', 'nodes'),
  persistentVolumeClaims: defineResource<core.PersistentVolumeClaim>('', 'v1', 'persistentvolumeclaims'),
  persistentVolumes: defineResource<core.PersistentVolume>('', 'v1', 'persistentvolumes'),
  podDisruptionBudgets: defineResource<policy.PodDisruptionBudget>('policy', 'v1', 'poddisruptionbudgets'),
  pods: defineResource<core.Pod>('', 'v1', 'pods'),
  replicationControllers: defineResource<core.ReplicationController>('', 'v1', 'replicationcontrollers'),
  resourceQuotas: defineResource<core.ResourceQuota>('', 'v1', 'resourcequotas'),
  runtimeClasses: defineResource<node.RuntimeClass>('node.k8s.io', 'v1', 'runtimeclasses'),
  secrets: defineResource<core.Secret>('', 'v1', 'secrets'),
  serviceAccounts: defineResource<core.ServiceAccount>('', 'v1', 'serviceaccounts'),
  services: defineResource<core.Service>('', 'v1', 'services'),
  endpoints: defineResource<core.Endpoints>('', 'v1', 'endpoints'),
  endpointSlices: defineResource<discovery.EndpointSlice>('discovery.k8s.io', 'v1', 'endpointslices'),
  ipAddresses: defineResource<networking.IPAddress>('networking.k8s.io', 'v1', 'ipaddresses'),
  serviceCidrs: defineResource<networking.ServiceCIDR>('networking.k8s.io', 'v1', 'servicecidrs'),
  volumeAttributesClasses: defineResource<storage.VolumeAttributesClass>(
    'storage.k8s.io',
    'v1',
    'volumeattributesclasses',
  ),
  certificateRequests: defineResource<certificates.CertificateSigningRequest>(
    'certificates.k8s.io',
    'v1',
    'certificatesigningrequests',
  ),
  leases: defineResource<coordination.Lease>('coordination.k8s.io', 'v1', 'leases'),
  priorityClasses: defineResource<scheduling.PriorityClass>('scheduling.k8s.io', 'v1', 'priorityclasses'),
  flowSchemas: defineResource<flowcontrol.FlowSchema>('flowcontrol.apiserver.k8s.io', 'v1', 'flowschemas'),
  priorityLevels: defineResource<flowcontrol.PriorityLevelConfiguration>(
    'flowcontrol.apiserver.k8s.io',
    'v1',
    'prioritylevelconfigurations',
  ),
  clusterRoles: defineResource<rbac.ClusterRole>('rbac.authorization.k8s.io', 'v1', 'clusterroles'),
  clusterRoleBindings: defineResource<rbac.ClusterRoleBinding>(
    'rbac.authorization.k8s.io',
    'v1',
    'clusterrolebindings',
  ),
  roles: defineResource<rbac.Role>('rbac.authorization.k8s.io', 'v1', 'roles'),
  roleBindings: defineResource<rbac.RoleBinding>('rbac.authorization.k8s.io', 'v1', 'rolebindings'),
} as const;
