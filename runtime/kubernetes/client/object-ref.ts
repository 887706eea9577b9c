/** The names of resources, and the request paths of objects. Pure. */
import type { ObjectMetadata } from '../api/objects/object-bytes.ts';

export interface ResourceName {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

export interface ObjectRef extends ResourceName {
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

export function refIn(of: ResourceName, { namespace = '', name = '' }: ObjectMetadata): ObjectRef {
  const { group, version, resource } = of;
  return { group, version, resource, namespace, name };
}

/** The key of an object on a work queue: `NAMESPACE/NAME`, or `NAME`. */
export function keyOf({
  metadata: { namespace = '', name = '' },
}: {
  readonly metadata: ObjectMetadata;
}): string {
  return namespace === '' ? name : `${namespace}/${name}`;
}

export function splitKey(key: string): { readonly namespace: string; readonly name: string } {
  const at = key.indexOf('/');
  return at < 0 ? { namespace: '', name: key } : { namespace: key.slice(0, at), name: key.slice(at + 1) };
}

function named(group: string, version: string, resource: string): ResourceName {
  return { group, version, resource };
}

/** The resources that the controllers use. */
export const resources = {
  admissionPolicies: named('admissionregistration.k8s.io', 'v1', 'validatingadmissionpolicies'),
  apiServices: named('apiregistration.k8s.io', 'v1', 'apiservices'),
  customResourceDefinitions: named('apiextensions.k8s.io', 'v1', 'customresourcedefinitions'),
  csiNodes: named('storage.k8s.io', 'v1', 'csinodes'),
  storageClasses: named('storage.k8s.io', 'v1', 'storageclasses'),
  controllerRevisions: named('apps', 'v1', 'controllerrevisions'),
  daemonSets: named('apps', 'v1', 'daemonsets'),
  deployments: named('apps', 'v1', 'deployments'),
  events: named('', 'v1', 'events'),
  replicaSets: named('apps', 'v1', 'replicasets'),
  statefulSets: named('apps', 'v1', 'statefulsets'),
  configMaps: named('', 'v1', 'configmaps'),
  namespaces: named('', 'v1', 'namespaces'),
  cronJobs: named('batch', 'v1', 'cronjobs'),
  jobs: named('batch', 'v1', 'jobs'),
  nodes: named('', 'v1', 'nodes'),
  persistentVolumeClaims: named('', 'v1', 'persistentvolumeclaims'),
  persistentVolumes: named('', 'v1', 'persistentvolumes'),
  podDisruptionBudgets: named('policy', 'v1', 'poddisruptionbudgets'),
  pods: named('', 'v1', 'pods'),
  replicationControllers: named('', 'v1', 'replicationcontrollers'),
  resourceQuotas: named('', 'v1', 'resourcequotas'),
  runtimeClasses: named('node.k8s.io', 'v1', 'runtimeclasses'),
  secrets: named('', 'v1', 'secrets'),
  serviceAccounts: named('', 'v1', 'serviceaccounts'),
  services: named('', 'v1', 'services'),
  endpoints: named('', 'v1', 'endpoints'),
  endpointSlices: named('discovery.k8s.io', 'v1', 'endpointslices'),
  certificateRequests: named('certificates.k8s.io', 'v1', 'certificatesigningrequests'),
  leases: named('coordination.k8s.io', 'v1', 'leases'),
  priorityClasses: named('scheduling.k8s.io', 'v1', 'priorityclasses'),
  flowSchemas: named('flowcontrol.apiserver.k8s.io', 'v1', 'flowschemas'),
  priorityLevels: named('flowcontrol.apiserver.k8s.io', 'v1', 'prioritylevelconfigurations'),
  clusterRoles: named('rbac.authorization.k8s.io', 'v1', 'clusterroles'),
  clusterRoleBindings: named('rbac.authorization.k8s.io', 'v1', 'clusterrolebindings'),
  roles: named('rbac.authorization.k8s.io', 'v1', 'roles'),
  roleBindings: named('rbac.authorization.k8s.io', 'v1', 'rolebindings'),
} as const;
