/** The smallest valid object of each kind, and of each subresource that has a kind of its own. */
import { parse } from 'yaml';
import certificateRequests from './certificate-requests.json' with { type: 'json' };

export type Json = Record<string, unknown>;

export interface Kind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** The objects `mine` and `theirs` exist, and `new` does not. Roles with names allow `mine`. */
export const names = ['mine', 'theirs', 'new'] as const;
export type Name = (typeof names)[number];

const containers = 'containers: [{ name: c, image: i }]';
const template = `template: { metadata: { labels: { a: b } }, spec: { ${containers} } }`;
const workload = `spec: { selector: { matchLabels: { a: b } }, ${template} }`;
const job = `spec: { template: { spec: { restartPolicy: Never, ${containers} } } }`;
const binding = 'roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: mine }';
const attributes = 'resourceAttributes: { namespace: team, verb: get, resource: pods }';
const widgets = 'apiGroups: [none.test], apiVersions: [v1], resources: [widgets], operations: [CREATE]';

/** In YAML. `NAME` stands for the name, and `SPACE` for the namespace. Other kinds need only metadata. */
const fields: Readonly<Record<string, string>> = {
  APIService: 'spec: { group: NAME.api.test, version: v1, groupPriorityMinimum: 1, versionPriority: 1 }',
  Binding: 'target: { name: mine }',
  CertificateSigningRequest:
    'spec: { signerName: example.test/NAME, usages: [client auth], request: REQUEST }',
  ClusterRoleBinding: binding,
  ControllerRevision: 'revision: 1, data: {}',
  CronJob: `spec: { schedule: '@daily', jobTemplate: { ${job} } }`,
  CSIStorageCapacity: 'storageClassName: mine',
  CustomResourceDefinition: `spec: { group: NAME.test, scope: SCOPE, names: { plural: things, kind: Thing }, versions: [{
    name: v1, served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: { type: object } } }] }`,
  DaemonSet: workload,
  Deployment: workload,
  EndpointSlice: 'addressType: IPv4',
  Event: `involvedObject: { namespace: SPACE }, regarding: { namespace: SPACE }, eventTime: '2030-01-01T00:00:00.000000Z',
    type: Normal, reason: a, action: a, reportingComponent: a, reportingController: a, reportingInstance: a`,
  FlowSchema: 'spec: { priorityLevelConfiguration: { name: mine } }',
  HorizontalPodAutoscaler:
    'spec: { maxReplicas: 1, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: NAME } }',
  Ingress: 'spec: { defaultBackend: { service: { name: NAME, port: { number: 80 } } } }',
  IngressClass: 'spec: { controller: example.test/a }',
  IPAddress: 'spec: { parentRef: { resource: pods, name: NAME } }',
  Job: job,
  LocalSubjectAccessReview: `spec: { user: a, ${attributes} }`,
  PersistentVolume: `spec: { capacity: { storage: 1 }, accessModes: [ReadWriteOnce], hostPath: { path: /mnt },
    claimRef: { namespace: team, name: NAME } }`,
  PersistentVolumeClaim: 'spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1 } } }',
  Pod: `spec: { nodeName: NAME, serviceAccountName: mine, automountServiceAccountToken: false, ${containers}, volumes: [
    { name: a, secret: { secretName: NAME } }, { name: b, configMap: { name: NAME } }, { name: c, persistentVolumeClaim: { claimName: NAME } }] }`,
  PodTemplate: template,
  PriorityLevelConfiguration: 'spec: { type: Limited, limited: { limitResponse: { type: Reject } } }',
  ReplicaSet: workload,
  ReplicationController: `spec: { ${template} }`,
  ResourceSlice: 'spec: { nodeName: NAME, driver: example.test, pool: { name: a, resourceSliceCount: 1 } }',
  RoleBinding: binding,
  RuntimeClass: 'handler: a',
  SelfSubjectAccessReview: `spec: { ${attributes} }`,
  SelfSubjectRulesReview: 'spec: { namespace: team }',
  Service: 'spec: { clusterIP: None, ports: [{ port: 80 }] }',
  ServiceCIDR: 'spec: { cidrs: [198.51.100.0/24] }',
  StatefulSet: workload,
  StorageClass: 'provisioner: example.test/a',
  SubjectAccessReview: `spec: { user: a, ${attributes} }`,
  TokenReview: 'spec: { token: a }',
  ValidatingAdmissionPolicy: `spec: { matchConstraints: { resourceRules: [{ ${widgets} }] }, validations: [{ expression: 'true' }] }`,
  ValidatingAdmissionPolicyBinding: 'spec: { policyName: mine, validationActions: [Deny] }',
  VolumeAttachment:
    'spec: { attacher: example.test, nodeName: NAME, source: { persistentVolumeName: NAME } }',
  VolumeAttributesClass: 'driverName: example.test, parameters: { a: b }',
};

export function sampleOf({ group, version, kind }: Kind, name: Name, namespace: string): Json {
  const text = (fields[kind] ?? '')
    .replaceAll('NAME', name)
    .replaceAll('SPACE', namespace || 'team')
    .replace('SCOPE', name === 'mine' ? 'Namespaced' : 'Cluster')
    .replace('REQUEST', () => certificateRequests.user);
  const metadata = kind.endsWith('Review') ? {} : { name: realName(kind, name), labels: { sample: name } };
  return { apiVersion: group === '' ? version : `${group}/${version}`, kind, metadata, ...yaml(text) };
}

const parsed = new Map<string, Json>();

/** Parses the content of a map in flow style. */
export function yaml(text: string): Json {
  if (!parsed.has(text)) parsed.set(text, parse(`{ ${text} }`));
  return parsed.get(text)!;
}

/** Some kinds have rules for their names. */
export function realName(kind: string, name: Name): string {
  if (kind === 'APIService') return `v1.${name}.api.test`;
  if (kind === 'CustomResourceDefinition') return `things.${name}.test`;
  return kind === 'IPAddress' ? `192.0.2.${names.indexOf(name) + 1}` : name;
}
