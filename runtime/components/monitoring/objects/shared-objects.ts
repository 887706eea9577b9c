/** The objects that both copies share. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { type ObjectRef, refIn } from '../../../kubernetes/client/object-ref.ts';
import type { Write } from '../../../kubernetes/client/writes.ts';
import { copyLabel, metadataOf, nameLabel, namespace, ownName, queryPort, readerLabel } from '../names.ts';
import { storeUser } from './programs.ts';

const rbac = 'rbac.authorization.k8s.io';
const metadata = metadataOf(ownName);
const follow = ['get', 'list', 'watch'];
const readers = { namespaceSelector: { matchLabels: { [readerLabel]: 'true' } } };

/** The rights of the copies, and the policy for connections to them. */
export const accessObjects: readonly ApiObject[] = [
  ...accountWith(ownName, 'ClusterRole', [
    { apiGroups: [''], resources: ['nodes', 'pods', 'services'], verbs: follow },
    { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: follow },
    { apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] },
    { nonResourceURLs: ['/metrics'], verbs: ['get'] },
  ]),
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata,
    spec: { podSelector: { matchLabels: { [nameLabel]: ownName } }, ingress: [{ from: [readers] }] },
  },
];

/** A service account, its role, and their binding. */
export function accountWith(
  name: string,
  kind: 'Role' | 'ClusterRole',
  rules: readonly object[],
): readonly ApiObject[] {
  const own = metadataOf(name);
  const common = { apiVersion: `${rbac}/v1`, metadata: kind === 'Role' ? own : { name, labels: own.labels } };
  const subjects = [{ kind: 'ServiceAccount', namespace, name }];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: own },
    { ...common, kind, rules },
    { ...common, kind: `${kind}Binding`, roleRef: { apiGroup: rbac, kind, name }, subjects },
  ];
}

/** The Service leads to one copy, because graphs would flicker between histories with different gaps. */
export function serviceOf(copy: string): ApiObject {
  const spec = {
    selector: { [nameLabel]: ownName, [copyLabel]: copy },
    ports: [{ name: 'http', port: queryPort }],
  };
  return { apiVersion: 'v1', kind: 'Service', metadata, spec };
}

export function configMapOf(data: Readonly<Record<string, string>>): ApiObject {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
}

/** The lasting problems of the copies, for `trivet status` on every node. */
export function problemsOf(problems: readonly string[]): ApiObject {
  return { ...configMapOf({ problems: problems.join('\n') }), metadata: metadataOf(`${ownName}-problems`) };
}

export function keySecretOf(key: string): ApiObject {
  const data = { KEY: btoa(key), BASIC: btoa(btoa(`${storeUser}:${key}`)) };
  return { apiVersion: 'v1', kind: 'Secret', metadata, immutable: true, data };
}

export function refOf({ apiVersion, kind, metadata }: ApiObject): ObjectRef {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return refIn({ group, version, resource: `${kind.toLowerCase().replace(/y$/, 'ie')}s` }, metadata);
}

export function applying(object: ApiObject): Write {
  return { kind: 'patch', ref: refOf(object), patch: { kind: 'apply', force: true, body: object } };
}
