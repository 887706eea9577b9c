import t from 'tap';
import { problemOf } from '../../base/problems/problem.ts';
import { isSet } from '../../kubernetes/api/objects/read-path.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { clock } from '../../kubernetes/controllers/testing/virtual-time.ts';
import { readProblems, serveRollout } from './requests.ts';
import { firstState } from './state.ts';
import { changeStored, readStored, stateRef } from './stored-state.ts';
import { openSite, until } from './testing/open-site.ts';
import { noFile, turnSchema } from './turn.ts';

t.setTimeout(300_000);

t.test(
  'a cluster updates all machines, the leader last, even if another node takes over the rollout',
  async (t) => {
    const { client, source, machines, started, lead } = await openSite(t, () => true);
    source.publish('1', '2');
    const first = lead();
    await until('the first machine has started the new version', () => started.length === 1);
    first.end();
    lead();
    await until('all machines run the new version', () =>
      machines.every(({ system }) => system.version === '2'),
    );
    t.same(started, ['n2 2', 'n3 2', 'n1 2']);
    await until('the update is over', async () => {
      const { text } = await serveRollout(client, { action: 'status' });
      return text === 'No machine needs an update.';
    });
    const { items } = await client.list({ ...resources.nodes, namespace: '' });
    t.same(
      items.map(({ spec }) => isSet(spec as object, 'unschedulable')),
      [false, false, false],
      'no node is cordoned any more',
    );
  },
);

t.test('without a time server, the windows follow the time of the update source', async (t) => {
  const { source, started, lead } = await openSite(t, () => true);
  const [begunAt, hour] = [clock.now(), 3_600_000];
  const trueTime = () => new Date(Date.UTC(2027, 0, 10) + clock.now() - begunAt);
  source.served.headers = () => ({ date: trueTime().toUTCString() });
  source.publish('2');
  lead(['01:00-03:00']);
  await until('the first machine has started the new version', () => started.length === 1, 2 * 3_600);
  t.ok(clock.now() - begunAt >= hour, 'only when the window is open');
});

t.test('a version that fails is tried on one machine only, until an operator retries it', async (t) => {
  let isRepaired = false;
  const { client, source, machines, started, lead } = await openSite(t, () => isRepaired);
  source.publish('2');
  lead();
  const problems = async (): Promise<readonly string[]> =>
    (await serveRollout(client, { action: 'status' })).problems;
  await until('the failure is reported', async () => (await problems()).length === 1);
  t.match(await problems(), [/Version 2 failed on n2.*trivet update now --retry/]);
  t.match(await readProblems(client), [
    { code: /^UpdateFailed$/, title: /^Updates: Version 2 failed on n2/ },
  ]);
  t.same(started, ['n2 2']);
  t.ok(machines.every(({ system }) => system.version === '1'));
  isRepaired = true;
  await serveRollout(client, { action: 'now', retry: true });
  await until('all machines run the new version', () =>
    machines.every(({ system }) => system.version === '2'),
  );
  t.same(await problems(), []);
});

t.test('an operator can pause the updates, and set the highest version', async (t) => {
  const { client, source, machines, started, lead } = await openSite(t, () => true);
  source.publish('2', '3');
  await serveRollout(client, { action: 'pause' });
  await serveRollout(client, { action: 'pin', version: '2' });
  lead();
  await until('the cluster knows the new version', async () =>
    /is available .* paused/.test((await serveRollout(client, { action: 'status' })).text),
  );
  t.same(started, []);
  await serveRollout(client, { action: 'resume' });
  await until('all machines run version 2', () => machines.every(({ system }) => system.version === '2'));
  t.notOk(started.some((text) => text.endsWith('3')));
});

t.test('each request of an operator makes the cluster read its source at once', async (t) => {
  const { client, source, lead } = await openSite(t, () => true);
  source.publish('1');
  lead();
  for (const count of [1, 2, 3]) {
    await until('the source is read', () => source.countReads() === count, 60);
    await serveRollout(client, { action: 'now', retry: false });
  }
});

t.test('the leader stores the pause of the publisher for its successors', async (t) => {
  const { client, source, lead } = await openSite(t, () => true);
  lead();
  for (const isPaused of [true, false]) {
    source.setPaused(isPaused);
    source.publish('1');
    await serveRollout(client, { action: 'now', retry: false });
    await t.resolves(
      until(
        'the state follows the index',
        async () => (await readStored(client))?.state.isIndexPaused === isPaused,
      ),
    );
  }
});

t.test('the leader stores the pause again if its write was lost', async (t) => {
  const { client, source, lead } = await openSite(t, () => true);
  const isPaused = async () => (await readStored(client))?.state.isIndexPaused === true;
  source.setPaused(true);
  source.publish('1');
  lead();
  await until('the pause is stored', isPaused);
  // A later read of the source must not be what repairs the state.
  await changeStored(client, ({ state }) => ({
    state: { ...state, isIndexPaused: false, indexNumber: 1e6 },
  }));
  await t.resolves(until('the pause is stored again', isPaused));
});

t.test('the leader stores the number of the index again if its write was lost', async (t) => {
  const { client, source, lead } = await openSite(t, () => true);
  const isStored = async () => (await readStored(client))?.state.indexNumber === 1;
  source.publish('1');
  lead();
  await until('the number is stored', isStored);
  await changeStored(client, () => ({ state: firstState }));
  await until('the number is stored again', isStored, 60);
  t.equal(source.countReads(), 1);
});

t.test('a machine without a turn disarms what a rollout has armed, and nothing else', async (t) => {
  const { machines } = await openSite(t, () => true);
  const [ofOperator, ofRollout] = [machines[0]!, machines[1]!];
  ofOperator.slots.installByHand('2');
  ofRollout.slots.stage('2');
  ofRollout.slots.change('arm', '2');
  await until('the version is disarmed', () => ofRollout.system.other?.state === 'staged');
  t.equal(ofOperator.system.other?.state, 'trial', 'an installation by hand stays');
});

t.test('a version without contact fails only if the old one has contact, twice', async (t) => {
  let hasUplink = false;
  const isConnected = (version: string) => hasUplink && version === '1';
  const { client, source, started, lead } = await openSite(t, () => true, { isConnected });
  const reported = (wanted: string) =>
    until(wanted, async () => (await readProblems(client)).find(({ code }) => code === wanted));
  source.publish('2');
  lead();
  t.match((await reported('UpdatePostponed')).advice, /but so did the old one/);
  hasUplink = true;
  t.match((await reported('UpdateFailed')).advice, /check the recipe’s network settings/);
  t.strictSame(started, ['n2 2', 'n2 2', 'n2 2']);
});

t.test('a damaged state is reported with its remedy, and does not count as a new one', async (t) => {
  const { client } = await openSite(t, () => true);
  await serveRollout(client, { action: 'pin', version: '1' });
  for (const state of ['{"format":1,"pin":"1"', '{"format":1,"failures":3}', null]) {
    await client.patch(stateRef, { kind: 'merge', body: { data: { state } } });
    t.equal(await readStored(client), null);
    t.match(await readProblems(client), [{ code: 'UpdateHeld', advice: /kubectl delete configmap/ }]);
    await t.rejects(serveRollout(client, { action: 'resume' }), /cannot be read/);
  }
  await client.remove(stateRef);
  t.strictSame(await readProblems(client), []);
});

t.test('a turn without a baseline waits for an operator while the site has a problem', async (t) => {
  const { client, machines, source, problems, started, lead } = await openSite(t, () => true);
  const { slots } = machines[1]!;
  slots.installByHand('2');
  slots.boot();
  slots.conclude({ kind: 'good', why: '' });
  problems.push(problemOf('ApplicationDown', 'Deployment d/web', 'The shop is down.'));
  const turn = turnSchema.parse({ node: 'n2', version: '2', file: noFile, phase: 'restart' });
  await changeStored(client, ({ state }) => ({ state: { ...state, turn } }));
  source.publish('2');
  lead();
  t.match(await until('the rollout is held', async () => (await readProblems(client))[0]), {
    code: 'UpdateHeld',
    advice: /The shop is down.*trivet update resume/,
  });
  t.strictSame(started, []);
  await serveRollout(client, { action: 'resume' });
  await until('the next machine follows', () => started.length > 0);
});
