/**
 * A witness among agents that run as processes: as the founder, with the newest log, and as the last machine.
 */
import t from 'tap';
import { askAgent } from '../../admin/client.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { previousCommit, unpackReleasedProgram } from './testing/released.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

t.test('a witness leads only while no other machine can', async (t) => {
  const nodes = await makeNodes(t, {
    size: 3,
    clusterOf: (index) => ({ name: 'test', secret: 'a secret for tests, long enough', expect: index + 1 }),
    moreOf: (index) => ({ node: { witness: index === 0 } }),
  });
  const [witness, one, two] = nodes as [TestNode, TestNode, TestNode];
  witness.start();
  await untilLeading(loopbackCluster([witness]));
  t.match((await witness.status()).warnings.join(), /every member is a witness/);
  one.start();
  await untilLeading(loopbackCluster([one]));
  two.start();
  await untilHighlyAvailable(nodes);

  await two.stop('SIGKILL');
  await one.put('order', 'soup');
  await one.stop('SIGKILL');
  two.start();
  await untilLeading(loopbackCluster([two]));
  t.equal(await two.get('order'), 'soup', 'only the witness had this write');
  t.match(witness.output, /hands the leadership on/);

  await two.stop('SIGKILL');
  await until('the witness recovers the cluster', () => witness.request('recover', { confirm: 'test' }));
  await witness.ended();
  witness.start();
  await untilLeading(loopbackCluster([witness]));
  // Together, they would keep the old cluster running. Each agent ends once, to set its data aside.
  for (const node of [one, two]) {
    node.start();
    await node.ended();
    node.start();
  }
  await untilHighlyAvailable(nodes);
  const { self } = await witness.status();
  await until('another machine leads', async () => ![null, self.id].includes((await one.status()).leader));
  t.equal(await one.get('order'), 'soup');

  await one.request('node.remove', { node: (await two.status()).self.id });
  await untilLeading(loopbackCluster([one]));
  t.has(
    (await one.status()).nodes.find(({ isWitness }) => isWitness),
    { role: 'standby' },
  );
});

t.test('a witness joins machines with 0.5.0 by a token, and is known after their update', async (t) => {
  const released = unpackReleasedProgram(t, previousCommit, t.testdir());
  if (released === null) return;
  const nodes = await makeNodes(t, {
    size: 3,
    expect: 2,
    programOf: (index) => (index < 2 ? released : undefined),
    bootOf: (index) => (index < 2 ? undefined : '# It waits for its cluster.\n'),
  });
  const [one, two, witness] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) node.start();
  const { created } = await until('there is a token', () =>
    askAgent(one.socket, 'token', { action: 'create' }),
  );
  await until('the machine waits', () => witness.status());
  const voter = (await one.status()).nodes.find(({ role }) => role === 'voter')!;
  await trivetAt(witness).output(['join', voter.address, '--token', created!.token, '--witness']);
  await untilHighlyAvailable(nodes);
  for (const node of [witness, one, two]) {
    await node.stop('SIGTERM');
    if (node !== witness) await untilLeading(loopbackCluster([node === one ? two : one]));
    node.runBy(undefined);
    node.start();
    await untilHighlyAvailable(nodes);
  }
  const status = await until('the new leader has the witness’s report', async () => {
    const seen = await witness.status();
    return seen.nodes.some(({ isWitness }) => isWitness) && seen;
  });
  t.strictSame(
    status.nodes.flatMap(({ id, isWitness }) => (isWitness ? id : [])),
    [status.self.id],
  );
});
