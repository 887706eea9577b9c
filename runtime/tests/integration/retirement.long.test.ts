/** Runs agents as processes. A retired member can return, until an operator removes it. */

import t from 'tap';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

t.test('a retired member returns by itself, and a removal still locks it out', async (t) => {
  const nodes = (await makeNodes(t, { size: 4 })) as [TestNode, TestNode, TestNode, TestNode];
  const [first, , dead] = nodes;
  for (const node of nodes) node.start();
  const hasMembers = (count: number) =>
    until(`${count} members are online`, async () => {
      const { nodes: members, highAvailability } = await first.status();
      return highAvailability && members.length === count && members.every(({ online }) => online);
    });
  const retire = async (): Promise<void> => {
    await dead.stop('SIGKILL');
    await until('the member is retired', async () => {
      await first.request('node.retire', { id });
      return (await first.status()).nodes.length === 3;
    });
    await hasMembers(3);
  };
  await untilHighlyAvailable(nodes);
  await hasMembers(4);
  const { id } = await dead.info();
  await t.rejects(first.request('node.retire', { id }), /is online or has a vote/);
  await retire();
  t.match(await first.request('nodes.enrolment', { action: 'list' }), { closed: null, retired: [{ id }] });
  await first.put('key', 'value');
  dead.start();
  await hasMembers(4);
  t.equal(await until('it reads again', () => dead.get('key')), 'value');
  await retire();
  t.match(await first.request('node.remove', { node: id }), { done: true });
  dead.start();
  await until('it is refused', async () => (await dead.status()).self.state === 'removed');
  t.notMatch(JSON.stringify(await first.request('nodes.enrolment', { action: 'list' })), id);
});
