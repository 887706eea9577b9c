import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import { named, open, pod } from './testing/admitting-server.ts';

const group = 'admissionregistration.k8s.io/v1';
const shop = '/api/v1/namespaces/shop';
const applying = (expression: string) => ({
  patchType: 'ApplyConfiguration',
  applyConfiguration: { expression },
});
const patching = (expression: string) => ({ patchType: 'JSONPatch', jsonPatch: { expression } });
const labelling = (name: string, value: string) =>
  applying(`Object{metadata: Object.metadata{labels: {'${name}': ${value}}}}`);

async function openShop(t: Test, labels = {}) {
  const { send } = await open(t);
  await send('POST', '/api/v1/namespaces', named('Namespace', '', { metadata: { name: 'shop', labels } }));
  await send('POST', `${shop}/serviceaccounts`, named('ServiceAccount', 'default'));
  const addPolicy = async (name: string, own: object, binding = {}) => {
    const resourceRules = [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
    ];
    const spec = { matchConstraints: { resourceRules }, reinvocationPolicy: 'Never', ...own };
    const bound = named(
      'MutatingAdmissionPolicyBinding',
      name,
      { spec: { policyName: name, ...binding } },
      group,
    );
    await send('POST', `/apis/${group}/mutatingadmissionpolicybindings`, bound);
    return await send(
      'POST',
      `/apis/${group}/mutatingadmissionpolicies`,
      named('MutatingAdmissionPolicy', name, { spec }, group),
    );
  };
  const createUntil = (name: string, wanted: string) =>
    until(
      `the answer has ${wanted}`,
      async () => {
        const answer = await send('POST', `${shop}/pods?dryRun=All`, pod(name));
        if (JSON.stringify(answer).includes(wanted)) return answer;
        throw new Error(JSON.stringify(answer));
      },
      20,
    );
  return { send, addPolicy, createUntil };
}

t.test('a policy adds a container, which the built-in plugins and IfNeeded then see', async (t) => {
  const { send, addPolicy, createUntil } = await openShop(t);
  const count = 'string(size(object.spec.containers))';
  await addPolicy('a', { reinvocationPolicy: 'IfNeeded', mutations: [labelling('again', count)] });
  await addPolicy('b', { mutations: [labelling('once', count)] });
  await send('POST', `${shop}/configmaps`, named('ConfigMap', 'mesh', { data: { image: 'proxy' } }));
  const sidecar = {
    paramKind: { apiVersion: 'v1', kind: 'ConfigMap' },
    matchConditions: [{ name: 'wanted', expression: "object.metadata.name != 'plain'" }],
    variables: [{ name: 'image', expression: "params.data.image + ':1'" }],
    mutations: [
      applying(
        "Object{spec: Object.spec{containers: [Object.spec.containers{name: 'mesh', image: variables.image}]}}",
      ),
      patching("[JSONPatch{op: 'add', path: '/spec/containers/1/args', value: ['-v']}]"),
      patching(
        "[JSONPatch{op: 'test', path: '/spec/hostname', value: 'x'}, JSONPatch{op: 'remove', path: '/spec'}]",
      ),
    ],
  };
  await addPolicy('c', sidecar, { paramRef: { name: 'mesh', parameterNotFoundAction: 'Deny' } });
  t.has((await createUntil('p', 'proxy:1')).object, {
    metadata: { labels: { again: '2', once: '1' } },
    spec: {
      containers: [
        { name: 'c' },
        { args: ['-v'], imagePullPolicy: 'IfNotPresent', volumeMounts: [{ readOnly: true }] },
      ],
    },
  });
  t.has((await createUntil('plain', 'again')).object, { metadata: { labels: { again: '1' } } });
});

t.test('a mutation that fails refuses the request, unless its policy ignores failures', async (t) => {
  const { addPolicy, createUntil } = await openShop(t);
  await addPolicy('a', {
    failurePolicy: 'Ignore',
    mutations: [labelling('x', 'object.nothing'), labelling('next', "'ran'")],
  });
  t.equal((await createUntil('p', '"ran"')).code, 201);
  for (const [name, mutation, why] of [
    ['atomic', applying('Object{spec: Object.spec{tolerations: []}}'), 'maps or structs: .spec.tolerations'],
    ['typo', applying('Object{spek: 1}'), '.spek: field not declared'],
    ['kind', patching("[JSONPatch{op: 'replace', path: '/kind', value: 'Secret'}]"), 'of the same kind'],
    ['huge', applying('Object{spec: [lists.range(9999)].map(row, row.map(one, row))}'), 'larger than 3 MiB'],
  ] as const) {
    await addPolicy(name, {
      matchConditions: [{ name, expression: `object.metadata.name == '${name}'` }],
      mutations: [mutation],
    });
    t.equal((await createUntil(name, why)).code, 422, name);
  }
});

t.test('an invalid policy is refused', async (t) => {
  const { addPolicy } = await openShop(t);
  const { object } = await addPolicy('a', {
    reinvocationPolicy: '',
    mutations: [applying('1'), { ...applying('Object{}'), patchType: 'JSONPatch' }],
  });
  t.match(
    object.message,
    /evaluate to Object.*jsonPatch: Required.*must not be specified.*reinvocationPolicy: Required/,
  );
});

t.test('the baseline of Pod Security refuses a probe with a host', async (t) => {
  const { send } = await openShop(t, { 'pod-security.kubernetes.io/enforce': 'baseline' });
  const containers = [{ name: 'c', image: 'i', livenessProbe: { tcpSocket: { host: 'db', port: 1 } } }];
  const { object } = await send('POST', `${shop}/pods`, named('Pod', 'p', { spec: { containers } }));
  t.match(object.message, 'container "c" uses probe or lifecycle host "db"');
});
