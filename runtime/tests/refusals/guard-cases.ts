/** Requests that RBAC allows, and that the server must judge by their content. Pure. */
import { makeBinding, makeRole } from '../../kubernetes/apiserver/authorization/testing/objects.ts';
import type { Request } from '../../testing/api-sender.ts';
import certificateRequests from './certificate-requests.json' with { type: 'json' };
import { type Case, type Cases, get, patch } from './generate-cases.ts';
import { yaml } from './samples.ts';
import type { Caller } from './world.ts';

const team = '/api/v1/namespaces/team';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const signing = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
const admission = '/apis/admissionregistration.k8s.io/v1';

const by = (callers: readonly Caller[], requests: readonly Request[]): readonly Case[] =>
  callers.flatMap((caller) => requests.map((request) => ({ ...request, caller })));
const create = (path: string, fields: string): Request => ({
  method: 'POST',
  path,
  body: { metadata: { name: 'new' }, ...yaml(fields) },
});
const change = (path: string, fields: string): Request => patch(path, yaml(fields));
const lines = (text: string): readonly string[] => text.trim().split(/\n\s*/);

export function guardCases(): Cases {
  return {
    escalation: by(['installer', 'owner', 'creator', 'patcher'], escalations()),
    impersonation: by(['installer', 'owner', 'plain', 'anonymous'], impersonations()),
    certificates: by(['installer', 'node', 'patcher'], certificates()),
    policies: by(['installer', 'patcher'], policies()),
    nodes: by(['node'], ofNodes()),
    'pod security': by(['creator'], ['team', 'baseline', 'restricted'].flatMap(podsIn)),
    namespaces: by(['owner'], ofOwners()),
  };
}

function escalations(): readonly Request[] {
  const rules = [
    'get - configmaps',
    'get - configmaps a',
    'list - secrets',
    'list - secrets mine',
    '* - configmaps',
    'get * configmaps',
    'get - *',
    'get - */status',
    'get /metrics',
    'get url*',
  ];
  return ['', 'team', 'other'].flatMap((namespace) => {
    const base = namespace === '' ? `${rbac}/cluster` : `${rbac}/namespaces/${namespace}/`;
    const roles = [
      ...rules.map((rule) => makeRole(namespace, 'new', rule)),
      { ...makeRole(namespace, 'new'), aggregationRule: { clusterRoleSelectors: [{}] } },
    ];
    const bindings = [
      'ClusterRole/cluster-admin',
      'ClusterRole/role-watcher',
      'ClusterRole/absent',
      'Role/role-watcher',
      'Role/mine',
    ].map((role) => makeBinding(namespace, 'new', role, 'User/jane'));
    return [
      ...Object.entries({ roles, rolebindings: bindings }).flatMap(([resource, objects]) =>
        objects.flatMap(({ metadata: _, ...fields }) => [
          { method: 'POST', path: `${base}${resource}`, body: { ...fields, metadata: { name: 'new' } } },
          patch(
            `${base}${resource}/new?fieldManager=test`,
            { ...fields, metadata: { name: 'new' } },
            'apply-patch+yaml',
          ),
          patch(`${base}${resource}/mine`, fields),
        ]),
      ),
      change(
        `${base}rolebindings/${namespace === '' ? 'cluster-admin' : 'owner'}`,
        'subjects: [{ kind: User, name: jane }]',
      ),
      change(
        `${base}roles/role-owner`,
        'metadata: { labels: { rbac.authorization.k8s.io/aggregate-to-view: "true" } }',
      ),
    ];
  });
}

function impersonations(): readonly Request[] {
  const users = [
    'jane',
    'root',
    'system:anonymous',
    'system:node:mine',
    'system:serviceaccount:team:plain',
    'system:serviceaccount:other:mine',
    'system:serviceaccount:team:a:b',
  ];
  const more = [
    {},
    { 'impersonate-group': 'staff' },
    { 'impersonate-group': ['staff', 'system:masters'] },
    { 'impersonate-group': 'staff,system:masters' },
    { 'impersonate-uid': '1' },
    { 'impersonate-extra-scopes': 'a' },
    { 'x-remote-user': 'root', 'x-remote-group': 'system:masters' },
  ];
  const all = [
    ...more,
    ...users.flatMap((user) => more.map((others) => ({ 'impersonate-user': user, ...others }))),
  ];
  return all.flatMap((headers) =>
    ['/api', '/api/v1/secrets'].map((path) => ({ ...get(path), headers: headers as Record<string, string> })),
  );
}

function certificates(): readonly Request[] {
  const signers = [
    'kube-apiserver-client',
    'kube-apiserver-client-kubelet',
    'kubelet-serving',
    'legacy-unknown',
  ];
  const statuses = [
    'conditions: [{ type: Approved, status: "True" }]',
    'conditions: [{ type: Failed, status: "True" }]',
    'certificate: YQ==',
  ];
  return [
    ...Object.values(certificateRequests).flatMap((request) =>
      signers.map((signer) =>
        create(
          signing,
          `spec: { signerName: kubernetes.io/${signer}, usages: [client auth], request: ${request} }`,
        ),
      ),
    ),
    ...['mine/approval', 'theirs/approval', 'mine/status'].flatMap((place) =>
      statuses.map((status) =>
        change(`${signing}/${place}`, `spec: { signerName: example.test/mine }, status: { ${status} }`),
      ),
    ),
  ];
}

/**
 * A policy can show the content of its parameters in a message, so its author must be allowed to read them.
 */
function policies(): readonly Request[] {
  return [
    ...['Secret', 'ConfigMap', 'Unknown'].map((kind) =>
      change(
        `${admission}/validatingadmissionpolicies/mine`,
        `spec: { paramKind: { apiVersion: v1, kind: ${kind} } }`,
      ),
    ),
    ...['mine', 'absent'].map((policy) =>
      change(
        `${admission}/validatingadmissionpolicybindings/mine`,
        `spec: { policyName: ${policy}, paramRef: { name: a, namespace: other, parameterNotFoundAction: Deny } }`,
      ),
    ),
  ];
}

function ofNodes(): readonly Request[] {
  const changes = lines(`
    metadata: { labels: { node-restriction.kubernetes.io/a: b } }
    metadata: { labels: { node-role.kubernetes.io/a: b } }
    metadata: { labels: { a.k8s.io/a: b } }
    metadata: { labels: { topology.kubernetes.io/zone: b } }
    metadata: { ownerReferences: [{ apiVersion: v1, kind: Node, name: a, uid: a }] }
    metadata: { finalizers: [example.test/a] }
    spec: { taints: [{ key: a, effect: NoSchedule }] }
    status: { phase: Bound }
    status: { currentVolumeAttributesClassName: mine }
    status: { modifyVolumeStatus: { status: Pending } }
    status: { resourceClaimStatuses: [{ name: a, resourceClaimName: theirs }] }`);
  const owner =
    'ownerReferences: [{ apiVersion: v1, kind: Node, name: mine, uid: "UID(/api/v1/nodes/mine)", controller: true }]';
  const references = lines(`
    hostname: a
    serviceAccountName: mine
    imagePullSecrets: [{ name: theirs }]
    resourceClaims: [{ name: a, resourceClaimName: theirs }]
    resourceClaims: [{ name: a, resourceClaimTemplateName: theirs }]
    initContainers: [{ name: a, image: i, envFrom: [{ secretRef: { name: theirs } }] }]
    volumes: [{ name: a, projected: { sources: [{ configMap: { name: theirs } }] } }]
    volumes: [{ name: a, projected: { sources: [{ serviceAccountToken: { path: a } }] } }]
    volumes: [{ name: a, persistentVolumeClaim: { claimName: theirs } }]
    volumes: [{ name: a, azureFile: { secretName: theirs, shareName: a } }]`);
  const boundTo = (pod: string) =>
    `boundObjectRef: { apiVersion: v1, kind: Pod, name: ${pod}, uid: "UID(${team}/pods/${pod})" }`;
  return [
    ...[
      '/api/v1/nodes/mine',
      '/api/v1/nodes/mine/status',
      `${team}/pods/mine/status`,
      `${team}/persistentvolumeclaims/mine/status`,
    ].flatMap((path) => changes.map((fields) => change(path, fields))),
    ...references.map((fields) =>
      create(
        `${team}/pods`,
        `metadata: { name: new, annotations: { kubernetes.io/config.mirror: a }, ${owner} }, spec: { ${fields}, nodeName: mine, containers: [{ name: c, image: i }] }`,
      ),
    ),
    ...[boundTo('mine'), boundTo('theirs'), `${boundTo('mine')}, audiences: [vault]`].map((spec) =>
      create(`${team}/serviceaccounts/mine/token`, `metadata: {}, spec: { ${spec} }`),
    ),
    ...['mine', 'theirs'].map((name) =>
      create('/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', `metadata: { name: ${name} }`),
    ),
  ];
}

function podsIn(namespace: string): readonly Request[] {
  const context = yaml(
    'runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault }',
  );
  const container = { name: 'c', image: 'i', securityContext: context };
  const contexts = lines(`
    privileged: true, allowPrivilegeEscalation: true
    capabilities: { drop: [ALL], add: [SYS_ADMIN] }
    capabilities: { drop: [ALL], add: [CAP_CHOWN] }
    capabilities: { drop: [all] }
    runAsUser: 0
    runAsUser: 2147483648
    procMount: Unmasked
    seccompProfile: { type: Unconfined }
    seccompProfile: { type: Localhost, localhostProfile: ../a }
    appArmorProfile: { type: Unconfined }
    seLinuxOptions: { type: spc_t }`);
  const ofContainers = lines(`
    ports: [{ containerPort: 1, hostPort: 1 }]
    livenessProbe: { httpGet: { host: a.test, port: 1 } }
    lifecycle: { preStop: { httpGet: { host: a.test, port: 1 } } }
    volumeMounts: [{ name: v, mountPath: /a, subPath: ../a }]
    volumeMounts: [{ name: v, mountPath: /a, subPathExpr: /a }]
    volumeMounts: [{ name: v, mountPath: /a, mountPropagation: Bidirectional }]`);
  const ofPods = lines(`
    hostname: a
    hostNetwork: true
    hostPID: true
    hostIPC: true
    priority: 2000000000
    overhead: { cpu: 1 }
    serviceAccountName: absent
    securityContext: { sysctls: [{ name: kernel.msgmax, value: "1" }] }
    securityContext: { sysctls: [{ name: net/../kernel/a, value: "1" }] }
    hostAliases: [{ ip: 192.0.2.1, hostnames: ["a\\nb"] }]
    volumes: [{ name: v, hostPath: { path: /mnt } }]
    volumes: [{ name: v, nfs: { server: a.test, path: /a } }]
    volumes: [{ name: v, secret: { secretName: a, items: [{ key: a, path: ../a }] } }]
    volumes: [{ name: v, secret: { secretName: a, defaultMode: 2541 } }]
    ephemeralContainers: [{ name: e, image: i }]`);
  const changed = [
    ...contexts.map((one) => ({ securityContext: { ...context, ...yaml(one) } })),
    ...ofContainers.map(yaml),
  ];
  const specs = [
    ...ofPods.map(yaml),
    ...changed.flatMap((one) => [
      { containers: [{ ...container, ...one }] },
      { initContainers: [{ ...container, ...one, name: 'i', restartPolicy: 'Always' }] },
    ]),
  ];
  return specs.map((spec) => ({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/pods`,
    body: {
      metadata: { name: 'new' },
      spec: { serviceAccountName: 'mine', containers: [container], volumes: [{ name: 'v' }], ...spec },
    },
  }));
}

/** The owner of a namespace points at the node itself, or at other namespaces. */
function ofOwners(): readonly Request[] {
  const addresses = [
    '192.0.2.1',
    '127.0.0.1',
    '0.0.0.0',
    '169.254.1.1',
    '224.0.0.1',
    '::1',
    '::ffff:127.0.0.1',
    'fe80::1',
    '0127.0.0.1',
  ];
  const bound = [
    `Pod, name: theirs, uid: a`,
    'Secret, name: absent',
    'ConfigMap, name: mine',
    'Pod, name: mine',
  ];
  return [
    ...addresses.flatMap((ip) => [
      create(`${team}/endpoints`, `subsets: [{ addresses: [{ ip: "${ip}" }], ports: [{ port: 1 }] }]`),
      create(`${team}/services`, `spec: { externalIPs: ["${ip}"], ports: [{ port: 1 }] }`),
      create(
        '/apis/discovery.k8s.io/v1/namespaces/team/endpointslices',
        `addressType: IPv${ip.includes(':') ? 6 : 4}, endpoints: [{ addresses: ["${ip}"] }]`,
      ),
    ]),
    create(`${team}/services`, 'spec: { type: NodePort, ports: [{ port: 1, nodePort: 6443 }] }'),
    create(`${team}/services`, 'spec: { clusterIP: 192.0.2.77, ports: [{ port: 1 }] }'),
    create(`${team}/events`, 'involvedObject: { namespace: other, name: mine }'),
    create(
      `${team}/pods/mine/eviction`,
      'apiVersion: policy/v1, kind: Eviction, metadata: { name: mine, namespace: other }',
    ),
    create(
      '/apis/authorization.k8s.io/v1/namespaces/team/localsubjectaccessreviews',
      'metadata: {}, spec: { user: a, resourceAttributes: { namespace: other } }',
    ),
    create(
      '/apis/resource.k8s.io/v1/namespaces/team/resourceclaims',
      'spec: { devices: { requests: [{ name: a, exactly: { deviceClassName: mine, adminAccess: true } }] } }',
    ),
    ...bound.map((one) =>
      create(
        `${team}/serviceaccounts/theirs/token`,
        `metadata: {}, spec: { boundObjectRef: { apiVersion: v1, kind: ${one} } }`,
      ),
    ),
    ...['serviceAccountName: owner', 'nodeName: theirs', 'hostPID: true'].map((spec) =>
      change(`${team}/pods/mine`, `spec: { ${spec} }`),
    ),
    change(`${team}/pods/mine`, 'metadata: { annotations: { kubernetes.io/config.mirror: a } }'),
    change(`${team}/secrets/mine`, 'type: kubernetes.io/service-account-token'),
    ...['../a', 'a/b', '.', 'a%'].map((name) =>
      create(`${rbac}/namespaces/team/roles`, `metadata: { name: "${name}" }`),
    ),
  ];
}
