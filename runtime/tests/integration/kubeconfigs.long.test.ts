/** Creates, lists and revokes kubeconfigs on running agents, also without a quorum and beside 0.5.0. */

import { writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import type { TeamAnswer } from '../../cluster/team/protocol.ts';
import { Command } from '../../testing/command.ts';
import { homeEnvironment } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { apiUser } from './testing/api-user.ts';
import { makePerson, trivet } from './testing/person.ts';
import { previousCommit, unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const pods = '/api/v1/pods';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
type Person = ReturnType<typeof makePerson>;

async function startSite(t: Test, size: number, program?: string) {
  const ada = makePerson(t, 'ada');
  const more = { operators: [{ name: 'ada', key: ada.publicKey }] };
  const programOf = (index: number) => (index === 2 ? program : undefined);
  const nodes = await makeNodes(t, { size, expect: size, api: true, more, programOf });
  for (const node of nodes) node.start();
  if (size > 1) await untilHighlyAvailable(nodes);
  const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
  await until('the cluster has started', () => a.request('ca', { action: 'status' }));
  const run = ({ home }: Person, ...words: string[]) =>
    trivet(home, 'kubeconfig', '--server', a.address, '--api-port', String(a.apiPort), ...words);
  const create = async (person: Person, ...words: string[]) => {
    const { out, err, code } = await run(person, ...words);
    if (code !== 0) throw new Error(err);
    const key = atob(parse(out).users[0].user['client-key-data']);
    return { ...apiUser(out), key, err, id: /--revoke (\w+)/.exec(err)?.[1] ?? 'none' };
  };
  const list = async (): Promise<string> => (await run(ada, '--list')).out;
  return { ada, a, b, c, run, create, list };
}

function untilAccepted(user: ReturnType<typeof apiUser>, node: TestNode) {
  return until('the API accepts the kubeconfig', async () => (await user.code(node, pods)) === 200);
}

t.test('each kubeconfig has its own key and row, and ends alone or with its operator', async (t) => {
  t.testdir({});
  const { ada, a, run, create, list } = await startSite(t, 1);
  const [first, second] = await Promise.all([create(ada), create(ada)]);
  t.equal(new Set([first.key, second.key, ada.privateKey]).size, 3, 'the keys differ');
  await untilAccepted(first, a);
  const finder = makePerson(t, 'finder');
  writeFileSync(`${finder.keys}/operator.key`, first.key);
  t.match((await run(finder)).err, /knows no operator/, 'the key gets no other kubeconfig');
  t.match(await list(), new RegExp(`${first.id} +ada +admin `));

  const hasEnded = await first.watch(a, pods);
  t.match(await run(ada, '--revoke', first.id), { code: 0 });
  t.strictSame([await first.code(a, pods), await second.code(a, pods)], [401, 200]);
  t.notMatch(await list(), first.id);
  t.ok(hasEnded(), 'its watch has ended');
  t.match(await run(ada, '--revoke', first.id), { code: 0 }, 'a script can repeat the revocation');
  t.match(await run(ada, '--revoke', 'ada'), { code: 1, err: /trivet operators remove ada/ });
  t.match(await run(ada, '--revoke', 'nobody'), { code: 1, err: /kubeconfig --list/ });

  const bob = makePerson(t, 'bob');
  const add = (role: 'full' | 'read') =>
    a.request('team', { action: 'add', name: 'bob', key: bob.publicKey, role });
  await add('full');
  for (const end of [() => add('read'), () => a.request('team', { action: 'remove', name: 'bob' })]) {
    const ofBob = await create(bob);
    t.equal(await ofBob.code(a, pods), 200);
    await end();
    await add('full');
    t.equal(await ofBob.code(a, pods), 401, 'new rights do not bring an ended kubeconfig back');
  }

  await second.send(a, '/api/v1/namespaces', { metadata: { name: 'logs' } });
  await create(ada, '--user', 'grace', '--namespace', 'logs');
  await second.send(a, `${rbac}/namespaces/default/rolebindings`, {
    metadata: { name: 'further' },
    roleRef: { kind: 'ClusterRole', name: 'edit' },
    subjects: [{ kind: 'Group', name: 'trivet:user:grace' }],
  });
  t.match(await list(), /grace +edit +default +20.*\ngrace +view +logs +20/);

  await a.request('ca', { action: 'rotate' });
  await until('the old CA takes its kubeconfigs with it', async () => {
    const text = await list();
    return text.includes('grace') && !text.includes(second.id);
  });
});

t.test('a kubeconfig from a time without a quorum is listed later, and a recovery ends all', async (t) => {
  t.testdir({});
  const { ada, a, b, c, run, create, list } = await startSite(t, 3);
  const before = await create(ada);
  await untilAccepted(before, a);
  await Promise.all([b.stop('SIGKILL'), c.stop('SIGKILL')]);
  const during = await create(ada);
  t.ok(during.key !== ada.privateKey, 'it has its own key');
  t.match(during.err, /once the cluster has a quorum/);
  for (const user of [before, during]) t.equal(await user.code(a, '/version'), 200);
  await a.stop('SIGKILL');
  for (const node of [a, b, c]) node.start();
  await until('it is listed', async () => (await list()).includes(during.id));
  await untilAccepted(during, b);
  t.match(await run(ada, '--revoke', during.id), { code: 0 });
  t.equal(await during.code(b, pods), 401);

  await Promise.all([b.stop('SIGKILL'), c.stop('SIGKILL')]);
  await until('the recovery is accepted', () => a.request('recover', { confirm: 'test' }));
  await a.ended();
  a.start();
  const team = await until('the new cluster answers', () => a.request('team', { action: 'list' }));
  t.strictSame((team as TeamAnswer).kubeconfigs, []);
});

t.test('a member of 0.5.0 gives and accepts kubeconfigs with their own key', async (t) => {
  const program = unpackReleasedProgram(t, previousCommit, t.testdir({}));
  if (program === null) return;
  const { ada, a, c, create } = await startSite(t, 3, program);
  const own = await create(ada);
  t.ok(own.key !== ada.privateKey);
  for (const node of [a, c]) await untilAccepted(own, node);
  const words = ['kubeconfig', '--server', c.address, '--api-port', String(c.apiPort)];
  t.match(await trivet(ada.home, ...words), { code: 0, err: /a key of its own/ });
  const released = new Command('trivet', [program], { cwd: ada.home, env: homeEnvironment(ada.home) });
  t.match(await released.output(['operators', '--server', a.address]), /^ada /m, 'its commands still work');
});

t.test('a kubeconfig with the operator’s key still works', async (t) => {
  const program = unpackReleasedProgram(t, releasedCommits['0.4.0'], t.testdir({}));
  if (program === null) return;
  const { ada, a } = await startSite(t, 1);
  const released = new Command('trivet', [program], { cwd: ada.home, env: homeEnvironment(ada.home) });
  const text = await released.output(['kubeconfig', '--server', a.address, '--api-port', String(a.apiPort)]);
  t.ok(atob(parse(text).users[0].user['client-key-data']) === ada.privateKey);
  await untilAccepted(apiUser(text), a);
});
