/** Adds and removes operators and colleagues on three running agents, of which one is off for a while. */

import t from 'tap';
import { connectRemote } from '../../cli/connect-remote.ts';
import type { TeamAnswer } from '../../cluster/team/protocol.ts';
import { until } from '../../testing/until.ts';
import { apiUser } from './testing/api-user.ts';
import { makePerson, trivet } from './testing/person.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const secrets = '/api/v1/namespaces/default/secrets';

t.test('a removed operator and a revoked colleague get nothing from any node', async (t) => {
  t.testdir({});
  const [ada, bob, eve] = [makePerson(t, 'ada'), makePerson(t, 'bob'), makePerson(t, 'eve')];
  const operators = [{ name: 'ada', key: ada.publicKey }];
  const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
  const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const run = ({ home }: typeof ada, ...words: string[]) => trivet(home, ...words, '--server', a.address);
  const kubeconfig = (who: typeof ada, ...words: string[]) =>
    run(who, 'kubeconfig', '--api-port', String(a.apiPort), ...words);
  const connect = ({ keys }: typeof ada, node: TestNode) =>
    connectRemote({ server: node.address, keys, cluster: undefined, fingerprint: undefined });
  const adaInApi = apiUser((await kubeconfig(ada)).out);
  await until('the API has its roles', async () =>
    /"secrets"/.test((await adaInApi.send(a, '/apis/rbac.authorization.k8s.io/v1/clusterroles/edit')).text),
  );

  t.match(await run(ada, 'operators', 'remove', 'ada'), { code: 1, err: /last full operator/ });
  t.match(await run(ada, 'operators', 'add', 'bob', `${bob.keys}/operator.pub`, '--role', 'full'), {
    code: 0,
    out: /ada +full +never +configuration.*\nbob +full +never +command/,
  });
  t.match(await run(ada, 'operators', 'remove', 'ada'), { code: 1, err: /your own key/ });

  const grace = apiUser(
    (await kubeconfig(ada, '--user', 'grace', '--role', 'edit', '--namespace', 'default')).out,
  );
  await until('the colleague has her role', async () => (await grace.code(b, secrets)) === 200);
  t.equal(await grace.code(b, '/api/v1/namespaces/kube-system/secrets'), 403);
  t.match((await kubeconfig(ada, '--list')).out, /grace +edit +default +20/);
  await adaInApi.send(a, '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'further' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'Group', name: 'trivet:user:grace' }],
  });
  await until('a binding to her group counts', async () => (await grace.code(c, '/api/v1/nodes')) === 200);

  await a.request('team', { action: 'add', name: 'eve', key: eve.publicKey, role: 'read' });
  const eveInApi = apiUser((await kubeconfig(eve)).out);
  t.same(
    [
      await eveInApi.code(a, '/api/v1/nodes'),
      await eveInApi.code(a, '/api/v1/pods'),
      await eveInApi.code(a, secrets),
    ],
    [200, 200, 403],
  );
  const reader = await connect(eve, a);
  t.match(await reader.request('status'), { clusterName: 'test' });
  await t.rejects(reader.request('operator' as 'ping', { name: 'ada', role: 'full' } as never), {
    message: /needs the role full/,
  });
  await t.rejects(reader.request('kv.get', { key: '', prefix: true }), { message: /needs the role full/ });
  await t.rejects(reader.request('backup.open'), /needs the role backup/);
  await a.request('team', { action: 'add', name: 'eve', key: eve.publicKey, role: 'backup' });
  await t.rejects(reader.request('status'), 'another role ends the connection');
  t.match(await run(eve, 'backup', 'site.backup'), { code: 0 });

  await c.stop('SIGKILL');
  await until('the others have a leader', () => a.put('k', 'v'));
  const watch = (user: typeof grace) => until('a watch opens', () => user.watch(b, '/api/v1/pods'));
  const [ofAda, ofGrace, ofEve] = [await watch(adaInApi), await watch(grace), await watch(eveInApi)];
  const session = await connect(ada, b);
  const ended = session.request('kv.watch', { key: 'k' }, { timeoutMilliseconds: 0 }).catch((error) => error);
  t.match(await run(bob, 'operators', 'remove', 'ada', '--keep-issued'), {
    code: 0,
    err: /when they reach the leader again/,
  });
  t.match(await kubeconfig(bob, '--revoke', 'grace'), { code: 0, out: /^grace has no rights in/ });
  t.match(await ended, { code: 'closed' });
  await until('both watches have ended', () => ofAda() && ofGrace());
  t.notOk(ofEve(), 'the watches of others go on');

  const lifetime = { seconds: 1, until: Date.now() + 86_400_000 };
  await a.request('team', { action: 'add', name: 'eve', key: eve.publicKey, role: 'backup', lifetime });
  await until('the expiry of a key ends its watch', ofEve);

  c.start();
  await until(
    'the third node has caught up',
    async () => ((await c.request('team', { action: 'list' })) as TeamAnswer).waitingFor.length === 0,
  );
  const bobInApi = apiUser((await kubeconfig(bob)).out);
  for (const node of nodes) {
    await until('the API answers', async () => (await bobInApi.code(node, secrets)) === 200);
    for (const user of [adaInApi, grace, eveInApi]) t.equal(await user.code(node, '/api/v1/pods'), 401);
    for (const person of [ada, eve]) await t.rejects(connect(person, node), /knows no operator|closed/);
  }

  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  c.start();
  (await until('the added operator gets in without a quorum', () => connect(bob, c))).close();
  await t.rejects(connect(ada, c), /knows no operator/);
  await until('the recovery is accepted', () => c.request('recover', { confirm: 'test' }));
  await c.ended();
  c.start();
  t.match(await until('the new cluster answers', () => c.request('team', { action: 'list' })), {
    operators: [{ name: 'bob' }],
    former: [
      { name: 'ada', why: 'removed' },
      { name: 'eve', why: 'expired' },
    ],
  });
});
