/**
 * Small inputs that could expand to gigabytes, sent to an agent whose cgroup has a memory limit of 400 MB.
 */
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { runScript } from '../../../runtime/base/private-host/private-host.ts';
import { senderFor } from '../../../runtime/testing/api-sender.ts';
import { until } from '../../../runtime/testing/until.ts';
import { trivetOn } from './testing/local-commands.ts';
import { busyboxImage, upCluster, withNodes } from './testing/up-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const times = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index));
const agent = `$(dirname $(grep -l 'trivet[.]cjs' /proc/[0-9]*/cmdline))`;
/**
 * The cgroup counts only memory that the agent gets later. So the test also checks the peak of all its
 * memory.
 */
const limitAgent = `top=/sys/fs/cgroup file=memory.max
[ -e $top/cgroup.procs ] || top=$top/memory file=memory.limit_in_bytes
mkdir $top/agent; echo 400000000 >$top/agent/$file; basename ${agent} | tee $top/agent/cgroup.procs`;

const yamlBodies: readonly (readonly [what: string, body: string, code: number])[] = [
  ['2,500,000 numbers', `a: [${'1,'.repeat(2_500_000)}]`, 413],
  ['1,500,000 numbers, which fit into a body', `a: [${'1,'.repeat(1_500_000)}]`, 413],
  ['as many numbers as allowed', `a: [${'1,'.repeat(39_000)}]`, 201],
  ['aliases of a long text', `a: &a ${'x'.repeat(3e6)}\nb: [${'*a,'.repeat(99)}]`, 413],
  ['a long quoted text', `a: "${'x'.repeat(1.5e6)}"`, 201],
  ['a text of many lines', `a: |\n${' x\n'.repeat(1e6)}`, 413],
  ['many errors', `a: [${','.repeat(110_000)}]`, 400],
  ['many wrong escapes', `a: "${'\\q'.repeat(5e5)}"`, 400],
  ['deep lists', `a: ${'['.repeat(50_000)}${']'.repeat(50_000)}`, 400],
  ['keys in keys', `${'{'.repeat(200)}a${': 1}'.repeat(200)}`, 400],
];

async function startLimited(t: Test) {
  const { nodes, kubectl, paths } = await upCluster(t, 1);
  const { host } = nodes[0]!;
  const { clusters, users } = parse(readFileSync(paths.kubeconfig, 'utf8'));
  const [cert = '', key = ''] = ['certificate', 'key'].map((name) =>
    atob(users[0].user[`client-${name}-data`]),
  );
  const send = senderFor(Number(new URL(clusters[0].cluster.server).port), { cert, key });
  await kubectl([
    'create',
    'rolebinding',
    'admin',
    '--clusterrole=admin',
    '--serviceaccount=default:default',
  ]);
  const token = await kubectl(['create', 'token', 'default']);
  const pid = (await runScript(host, limitAgent)).trim();
  const expect = async (what: string, code: number, request: string, body: unknown, type = 'json') => {
    const [method = '', path = ''] = request.split(' ');
    const began = performance.now();
    const answer = await send(
      { method, path, body, headers: { 'content-type': `application/${type}` } },
      token,
    );
    t.equal(
      answer.code,
      code,
      `${what}: ${Math.round(performance.now() - began)} ms, peak ${await peakMegabytes()} MB`,
      { text: answer.text.slice(0, 200) },
    );
  };
  const peakMegabytes = async () =>
    Math.round(
      Number(/VmHWM:\s*(\d+)/.exec(await runScript(host, `cat /proc/${pid}/status`))?.[1]) * 0.001024,
    );

  const expectAlive = async () => {
    t.equal(await kubectl(['get', '--raw', '/readyz']), 'ok');
    const peak = await peakMegabytes();
    t.ok(peak < 400, `the same agent still runs, and has needed ${peak} MB`);
  };
  return { host, kubectl, expect, expectAlive };
}

t.test('an agent with 400 MB', { ...withNodes, timeout }, async (t) => {
  const { host, kubectl, expect, expectAlive } = await startLimited(t);
  for (const [what, body, code] of yamlBodies)
    await expect(
      `YAML with ${what}`,
      code,
      'POST /apis/authentication.k8s.io/v1/selfsubjectreviews',
      body,
      'yaml',
    );

  const below = '/api/v1/namespaces/default';
  const copies = times(180, (index) => ({ op: 'copy', from: '/metadata', path: `/metadata/a${index}` }));
  await expect('180 copies', 413, `PATCH ${below}/serviceaccounts/default`, copies, 'json-patch+json');

  const names = times(300, (index) => `n${index}`);
  const roles = 'POST /apis/rbac.authorization.k8s.io/v1/namespaces/default/roles';
  const roleWith = (group: string[], resources: string[], verbs: string[]) => ({
    metadata: { name: 'wide' },
    rules: [{ apiGroups: group, resources, verbs, resourceNames: names }],
  });
  await expect('a role with 4 lists of 300 names', 403, roles, roleWith(names, names, names));
  await expect(
    'such a role within the caller’s rights',
    201,
    roles,
    roleWith(
      names.map(() => ''),
      names.map(() => 'pods'),
      names.map(() => 'get'),
    ),
  );

  const env = times(70, (index) => ({ name: `A${index}`, value: `$(A${index - 1})`.repeat(10) }));
  await expect('70 variables that repeat each other', 201, `POST ${below}/pods`, {
    metadata: { name: 'nested' },
    spec: { containers: [{ name: 'c', image: busyboxImage, env }] },
  });
  await until('the pod says why it does not start', async () =>
    /more than 6 MiB/.test(await kubectl(['get', 'pod', 'nested', '-o', 'json'])),
  );

  await expect('a PVC', 201, `POST ${below}/persistentvolumeclaims`, {
    metadata: { name: 'a' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  });
  const withTimeout = (digits: number) => ({
    metadata: {
      name: 'hooked',
      annotations: { 'trivet/backup-before': 'true', 'trivet/backup-timeout': '1'.repeat(digits) },
    },
    spec: {
      containers: [{ name: 'c', image: busyboxImage, volumeMounts: [{ name: 'a', mountPath: '/a' }] }],
      volumes: [{ name: 'a', persistentVolumeClaim: { claimName: 'a' } }],
    },
  });
  await expect('a timeout with 500,000 digits', 422, `POST ${below}/pods`, withTimeout(500_000));
  await expect('a timeout with 250,000 digits', 201, `POST ${below}/pods`, withTimeout(250_000));
  await kubectl(['wait', '--for=condition=Ready', 'pod/hooked', '--timeout=120s']);
  t.match(await trivetOn({ host }, 'backup /tmp/backup 2>&1 || true'), /a time from 1s to 6h/);

  const writer = {
    name: 'c',
    image: busyboxImage,
    command: ['sh', '-c', 'head -c 30000000 /dev/zero >/etc/hosts; sleep 999'],
    resources: { limits: { 'ephemeral-storage': '5Mi' } },
  };
  await expect('a pod that fills /etc/hosts', 201, `POST ${below}/pods`, {
    metadata: { name: 'writer' },
    spec: { terminationGracePeriodSeconds: 1, containers: [writer] },
  });
  await kubectl(['wait', '--for=jsonpath={.status.reason}=Evicted', 'pod/writer', '--timeout=140s']);

  await expectAlive();
});

t.test('an agent with 400 MB outlives objects that expand', { ...withNodes, timeout }, async (t) => {
  const { kubectl, expect, expectAlive } = await startLimited(t);
  const create = (what: string, code: number, group: string, resource: string, fields: object) =>
    expect(what, code, `POST /${group}/v1/namespaces/default/${resource}`, {
      metadata: { name: 'a' },
      ...fields,
    });
  const untilEvent = (text: string) =>
    until(`an event says "${text}"`, async () => (await kubectl(['get', 'events'])).includes(text), 120);
  const container = { name: 'c', image: busyboxImage };

  await create('a million empty containers', 413, 'api', 'pods', {
    spec: { containers: times(1e6, () => ({})) },
  });
  await create('as many empty containers as allowed', 422, 'api', 'pods', {
    spec: { containers: times(24_000, () => ({})) },
  });

  await create('a Service with 4,000 ports at 250 addresses', 201, 'api', 'services', {
    spec: {
      ports: times(4_000, (index) => ({ name: `p${index}`, port: index + 1 })),
      externalIPs: times(250, (index) => `192.0.2.${index}`),
    },
  });
  await untilEvent('TooManyRules');

  await create('a large key', 201, 'api', 'configmaps', { data: { a: 'x'.repeat(1e6) } });
  await create('a volume that repeats it 5,000 times', 201, 'api', 'pods', {
    spec: {
      containers: [{ ...container, volumeMounts: [{ name: 'a', mountPath: '/a' }] }],
      volumes: [{ name: 'a', projected: { sources: times(5_000, () => ({ configMap: { name: 'a' } })) } }],
    },
  });
  await untilEvent('more than 64 MiB');
  await kubectl(['delete', 'pod', 'a']);

  const labels = { a: 'b' };
  const template = { metadata: { labels }, spec: { containers: [container], nodeSelector: labels } };
  await create('2 billion replicas', 201, 'apis/apps', 'statefulsets', {
    spec: { replicas: 2e9, podManagementPolicy: 'Parallel', selector: { matchLabels: labels }, template },
  });
  await kubectl(['wait', '--for=jsonpath={.status.replicas}=1000', 'statefulset/a', '--timeout=140s']);
  await expectAlive();
});
