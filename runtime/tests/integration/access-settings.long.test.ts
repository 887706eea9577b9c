/** Changes the audit, the Pod Security level, the token keys and the CA of a running agent. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import t from 'tap';
import type { AuthorityAnswer } from '../../admin/protocol.ts';
import { until } from '../../testing/until.ts';
import { apiUser } from './testing/api-user.ts';
import { makeOperator } from './testing/kubectl.ts';
import { trivet } from './testing/person.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(600_000);

t.test('a running cluster changes who and what it accepts', async (t) => {
  const home = t.testdir({});
  const operator = makeOperator(t, home);
  const operators = [{ name: 'ada', key: operator.key }];
  const [node] = (await makeNodes(t, { size: 1, expect: 1, api: true, more: { operators } })) as [TestNode];
  node.start();
  const run = (...words: string[]) => trivet(home, ...words, '--socket', node.socket);
  await until('the cluster has keys', () => node.request('api-keys', { action: 'status' }));
  const kubeconfig = readFileSync(await operator.kubeconfig(node), 'utf8');
  const ada = apiUser(kubeconfig);
  const account = (namespace: string) => `/api/v1/namespaces/${namespace}/serviceaccounts/default`;

  await t.test('the default Pod Security level yields to labels, and spares kube-system', async (t) => {
    const labels = { 'pod-security.kubernetes.io/enforce': 'privileged' };
    await until(
      'a namespace is created',
      async () =>
        (await ada.code(node, '/api/v1/namespaces', { metadata: { name: 'drivers', labels } })) === 201,
    );
    const pod = { metadata: { name: 'p' }, spec: { hostPID: true, containers: [{ name: 'c', image: 'i' }] } };
    const create = async (namespace: string) => {
      await until('the account exists', async () => (await ada.code(node, account(namespace))) === 200);
      return await ada.code(node, `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod);
    };
    t.equal(await create('default'), 201);
    t.match(await run('config', 'set', 'api.podSecurity', '{enforce: baseline}'), { code: 0 });
    t.same([await create('default'), await create('drivers'), await create('kube-system')], [403, 201, 201]);
  });

  await t.test('external addresses of Services can be denied', async (t) => {
    const service = { metadata: { name: 's' }, spec: { externalIPs: ['192.0.2.9'], ports: [{ port: 80 }] } };
    const create = () => ada.code(node, '/api/v1/namespaces/default/services?dryRun=All', service);
    t.equal(await create(), 201);
    t.match(await run('config', 'set', 'api.denyServiceExternalIPs', 'true'), { code: 0 });
    t.equal(await create(), 403);
  });

  await t.test('the audit log is switched on, read, and sent to syslog', async (t) => {
    await t.rejects(node.request('logs', { unit: 'audit' }), /config set api.audit/);
    let received = '';
    const syslog = net.createServer((socket) =>
      socket.on('data', (bytes) => (received += bytes)).on('error', () => {}),
    );
    await once(syslog.listen(0, '127.0.0.1'), 'listening');
    t.teardown(() => void syslog.close());
    const server = `tcp://127.0.0.1:${(syslog.address() as net.AddressInfo).port}`;
    t.match(await run('config', 'set', 'api.audit', `{syslog: {server: "${server}"}}`), { code: 0 });
    await ada.send(node, '/api/v1/namespaces/default/secrets', {
      metadata: { name: 'marker' },
      stringData: { word: 'hunter2' },
    });
    await until('syslog has the event', () => /^<110>1 .* trivet-audit .*"marker"/m.test(received));
    const { out } = await run('logs', 'audit', '--lines', '1');
    t.match(JSON.parse(out), { verb: 'create', user: { username: 'ada' }, objectRef: { name: 'marker' } });
    t.notMatch(received + out, 'hunter2');
    await node.request('settings', { action: 'set', key: 'api.audit', value: { file: '/dev/null/log' } });
    await ada.send(node, '/api/v1/pods');
    await until('status reports the lost event', async () =>
      /has gaps/.test((await node.status()).warnings.join()),
    );
    await node.request('settings', { action: 'unset', key: 'api.audit' });
  });

  await t.test('a retired key loses its tokens and their watches', async (t) => {
    await ada.send(node, '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'robot' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'default' }],
    });
    const robot = async () =>
      apiUser(
        kubeconfig,
        JSON.parse((await ada.send(node, `${account('default')}/token`, { spec: {} })).text).status.token,
      );
    const old = await robot();
    const hasEnded = await until('a watch opens', () => old.watch(node, '/api/v1/pods'));
    await t.rejects(node.request('api-keys', { action: 'retire' }), /no earlier key/);
    await node.request('api-keys', { action: 'rotate' });
    await until('the keys are retired', () => node.request('api-keys', { action: 'retire' }));
    await until('the watch has ended', hasEnded);
    t.equal(await old.code(node, '/api/v1/pods'), 401);
    t.equal(await (await robot()).code(node, '/api/v1/pods'), 200);
  });

  await t.test('an earlier kubeconfig works until its CA is retired', async (t) => {
    const hasEnded = await ada.watch(node, '/api/v1/pods');
    const signed = () => node.output.split('CN=kube-apiserver').length;
    const before = signed();
    t.match(await run('ca', 'rotate'), { code: 0, out: /earlier CA stays valid for 7 days/ });
    await until(
      'the node uses the new CA',
      async () =>
        signed() > before &&
        ((await node.request('ca', { action: 'status' })) as AuthorityAnswer).waitingFor === null,
    );
    t.match(await operator.kubectl(node, ['get', 'namespaces']), { code: 0 });
    t.equal(await ada.code(node, '/api/v1/pods'), 200);
    t.notOk(hasEnded());
    t.match(await run('ca', 'retire'), { code: 0, out: /the only CA in force/ });
    await until('the watch has ended', hasEnded);
    t.match(await operator.kubectl(node, ['get', 'namespaces']), { code: 1 });
  });
});
