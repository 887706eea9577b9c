/** Runs agents as processes. Some stay off for longer than their certificates are valid. */
import { setTimeout } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { until } from '../../testing/until.ts';
import { openCalendar } from './testing/calendar.ts';
import { previousCommit, unpackReleasedProgram } from './testing/released.ts';
import { loopbackCluster, makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(600_000);

/** @param program the executable of the node `away`. Default: the sources. */
async function startSite(t: Test, { size = 3, program }: { size?: number; program?: string } = {}) {
  const calendar = openCalendar(t);
  const programOf = (index: number) => (index === 2 ? program : undefined);
  const nodes = await makeNodes(t, { size, environment: calendar.environment, programOf });
  for (const node of nodes) node.start();
  await untilWhole(loopbackCluster(nodes));
  const [staying, other, away] = nodes as [TestNode, TestNode, TestNode];
  /** Resolves when the running nodes have renewed their certificates. */
  const passMonths = async (): Promise<void> => {
    const running = nodes.filter((node) => node.running).map((node) => ({ node, seen: node.output.length }));
    calendar.pass(60);
    await until('the certificates are renewed', () =>
      running.every(({ node, seen }) => node.output.includes('the certificate was renewed', seen)),
    );
  };
  return { nodes, staying, away, other, calendar, passMonths };
}

t.test('a voter returns after two months', async (t) => {
  const { nodes, away, passMonths } = await startSite(t);
  await away.stop('SIGKILL');
  await passMonths();
  away.start();
  await t.resolves(untilWhole(loopbackCluster(nodes)));
});

t.test('a voter that returns after two months restores the quorum', async (t) => {
  const { staying, away, other, passMonths } = await startSite(t);
  await Promise.all([away.stop('SIGKILL'), other.stop('SIGKILL')]);
  await passMonths();
  away.start();
  await until('the cluster takes a write', () => away.put('soup', 'tomato'));
  t.equal(await staying.get('soup'), 'tomato');
});

t.test('a voter that leads right after its return stops renewing its certificate', async (t) => {
  const { staying, away, other, calendar } = await startSite(t);
  // Only the returning voter has this write, so only it can win the election.
  await staying.stop('SIGKILL');
  await until('the cluster takes a write', () => away.put('soup', 'tomato'));
  await Promise.all([away.stop('SIGKILL'), other.stop('SIGKILL')]);
  staying.start();
  // The node's clock counts only from its first look at the certificate.
  await until('the certificate is renewed', () => {
    if (staying.output.includes('the certificate was renewed')) return true;
    calendar.pass(60);
    return false;
  });
  away.start();
  await until('the cluster takes a write', () => away.put('soup', 'leek'));
  const renewals = () => away.output.split('the certificate was renewed').length;
  const rests = async (): Promise<boolean> => {
    const before = renewals();
    await setTimeout(4_000);
    return renewals() === before;
  };
  await t.resolves(until('no renewal comes for four seconds', rests, 30));
});

t.test('a retired machine returns after two months, unless it was removed', async (t) => {
  const { staying, away, passMonths } = await startSite(t, { size: 4 });
  const { id } = await away.info();
  const isListed = async () => (await staying.status()).nodes.some((node) => node.id === id);
  const retire = async (): Promise<void> => {
    await away.stop('SIGKILL');
    await until('the member is retired', async () => {
      await staying.request('node.retire', { id });
      return !(await isListed());
    });
    await passMonths();
  };
  await retire();
  away.start();
  await t.resolves(until('it is a member again', isListed));

  await retire();
  await until('it is removed', () => staying.request('node.remove', { node: id }));
  const seen = away.output.length;
  away.start();
  await until('it is refused', async () => (await away.status()).self.state === 'removed');
  t.notMatch(away.output.slice(seen), 'the certificate was renewed');
});

t.test('a voter with the previous release returns after two months', async (t) => {
  const program = unpackReleasedProgram(t, previousCommit, t.testdir({}));
  if (program === null) return;
  const { nodes, away, passMonths } = await startSite(t, { program });
  await away.stop('SIGKILL');
  await passMonths();
  away.start();
  await t.resolves(untilWhole(loopbackCluster(nodes)));
});
