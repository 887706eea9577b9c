/** Guards of the API that `docs/advisories.md` cites, with the agent's own access rules and admission. */
import t from 'tap';
import { listAt, stringsAt } from '../../kubernetes/api/objects/read-path.ts';
import {
  defaultBindings,
  defaultRoles,
} from '../../kubernetes/apiserver/authorization/default-roles/default-roles.ts';
import { until } from '../../testing/until.ts';
import { openTrivet } from '../refusals/open-trivet.ts';
import { yaml } from '../refusals/samples.ts';
import { createObject, createWorld } from '../refusals/world.ts';

const { send } = await openTrivet(t);
const callers = await createWorld(send);
const team = '/api/v1/namespaces/team';
const post = (path: string, fields: string) => ({
  method: 'POST',
  path,
  body: { metadata: { name: 'new' }, ...yaml(fields) },
});
const patch = (path: string, fields: string) => ({
  method: 'PATCH',
  path,
  headers: { 'content-type': 'application/merge-patch+json' },
  body: yaml(fields),
});

t.test('no path and no continue token leads to the objects of another resource or namespace', async (t) => {
  const token = Buffer.from('{"v":"meta.k8s.io/v1","rv":-1,"start":"../other/"}').toString('base64url');
  for (const path of [
    ...['..', '%2E%2E', '..%2F..%2Fsecrets', 'team%2F..'].map(
      (name) => `/apis/mine.test/v1/namespaces/${name}/things`,
    ),
    `${team}/configmaps/..%2Fother%2Fmine`,
    `${team}/configmaps?limit=1&continue=${token}`,
  ])
    t.notMatch((await send({ method: 'GET', path })).text, /"uid"/, path);
  t.match((await send({ method: 'GET', path: '/apis/mine.test/v1/namespaces/team/things' })).text, /"uid"/);
});

t.test('admission sees the result of a patch, and the unchanged old object', async (t) => {
  const head = 'apiVersion: admissionregistration.k8s.io/v1, metadata: { name: guard }';
  await createObject(
    send,
    yaml(`${head}, kind: ValidatingAdmissionPolicy, spec: {
  matchConstraints: { resourceRules: [{ apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: [nodes, nodes/status] }] },
  validations: [{ message: marker, expression: 'object.metadata.labels == oldObject.metadata.labels' }] }`),
    '',
  );
  await createObject(
    send,
    yaml(
      `${head}, kind: ValidatingAdmissionPolicyBinding, spec: { policyName: guard, validationActions: [Deny] }`,
    ),
    '',
  );
  const change = (part: string) =>
    send(patch(`/api/v1/nodes/theirs${part}?dryRun=All`, 'metadata: { labels: { a: b } }'));
  await until('the policy is in force', async () => (await change('')).code !== 200);
  for (const part of ['', '/status']) t.match(await change(part), { code: 422, text: /marker/ });
});

t.test("no kind of container evades an account's list of Secrets", async (t) => {
  await send(
    post(
      `${team}/serviceaccounts`,
      'metadata: { name: strict, annotations: { kubernetes.io/enforce-mountable-secrets: "true" } }',
    ),
  );
  const plain = 'containers: [{ name: c, image: i }]';
  await send(
    post(`${team}/pods`, `metadata: { name: strict }, spec: { serviceAccountName: strict, ${plain} }`),
  );
  for (const use of [
    'envFrom: [{ secretRef: { name: mine } }]',
    'env: [{ name: A, valueFrom: { secretKeyRef: { name: mine, key: a } } }]',
  ]) {
    const list = `[{ name: d, image: i, ${use} }]`;
    for (const request of [
      post(`${team}/pods`, `spec: { serviceAccountName: strict, containers: ${list} }`),
      post(`${team}/pods`, `spec: { serviceAccountName: strict, ${plain}, initContainers: ${list} }`),
      patch(`${team}/pods/strict/ephemeralcontainers`, `spec: { ephemeralContainers: ${list} }`),
    ])
      t.match(await send(request), { code: 403, text: /does not reference that secret/ });
  }
});

t.test('Pod Security checks ephemeral containers, and the hosts of probes', async (t) => {
  const pods = '/api/v1/namespaces/baseline/pods';
  const podWith = (more: string) =>
    post(pods, `spec: { serviceAccountName: mine, containers: [{ name: c, image: i, ${more} }] }`);
  const refused = { code: 403, text: /violates PodSecurity/ };
  t.match(await send(podWith('livenessProbe: { httpGet: { host: a.test, port: 1 } }')), refused);
  await send(podWith(''));
  t.match(
    await send(
      patch(
        `${pods}/new/ephemeralcontainers`,
        'spec: { ephemeralContainers: [{ name: d, image: i, securityContext: { privileged: true } }] }',
      ),
    ),
    refused,
  );
});

t.test('an EndpointSlice cannot name a loopback or link-local address', async (t) => {
  for (const address of ['127.0.0.1', '169.254.1.1', '0.0.0.0', '::1', 'fe80::1', '::ffff:127.0.0.1']) {
    const fields = `addressType: IPv${address.includes(':') ? 6 : 4}, endpoints: [{ addresses: ["${address}"] }]`;
    t.has(
      await send(post('/apis/discovery.k8s.io/v1/namespaces/team/endpointslices', fields)),
      { code: 422 },
      address,
    );
  }
});

t.test('the roles edit and admin cannot write endpoints', async (t) => {
  const verbs = [defaultRoles, defaultBindings]
    .flat()
    .filter(({ metadata }) => metadata.name?.startsWith('system:aggregate-to-'))
    .flatMap((role) => listAt(role, 'rules'))
    .filter((rule) => stringsAt(rule, 'resources').some((name) => name.startsWith('endpoint')))
    .flatMap((rule) => stringsAt(rule, 'verbs'));
  t.same([...new Set(verbs)].sort(), ['get', 'list', 'watch']);
});

t.test('a node cannot give itself an owner, or a mirror pod a ResourceClaim', async (t) => {
  const { uid } = JSON.parse((await send({ method: 'GET', path: '/api/v1/nodes/mine' })).text).metadata;
  const owner = `ownerReferences: [{ apiVersion: v1, kind: Node, name: mine, uid: "${uid}", controller: true }]`;
  t.match(await callers.node(patch('/api/v1/nodes/mine', `metadata: { ${owner} }`)), {
    code: 403,
    text: /ownerReferences/,
  });
  const pod = `metadata: { name: new, annotations: { kubernetes.io/config.mirror: a }, ${owner} },
  spec: { nodeName: mine, containers: [{ name: c, image: i }], resourceClaims: [{ name: a, resourceClaimName: theirs }] }`;
  t.match(await callers.node(post(`${team}/pods`, pod)), { text: /"Failure".*resourceclaims/i });
});
