/** Runs the real rollout with simulated machines and later releases. Version N has the protocol N + 1. */
import t from 'tap';
import { readProblems } from './requests.ts';
import { openSite, until } from './testing/open-site.ts';

t.setTimeout(300_000);

const protocolOf = (version: string): number => Number.parseInt(version, 10) + 1;

t.test('a site that is two releases behind takes both steps without a command', async (t) => {
  const { source, machines, started, lead } = await openSite(t, () => true, { protocolOf });
  source.publish('2', '2.1', '3', '3.1');
  lead();
  await until('all run 3.1', () => machines.every(({ system }) => system.version === '3.1'), 8 * 3_600);
  t.strictSame(started, ['n2 2.1', 'n3 2.1', 'n1 2.1', 'n2 3.1', 'n3 3.1', 'n1 3.1']);
});

t.test('a source without the step is a problem, until the step is published', async (t) => {
  const { client, source, machines, started, lead } = await openSite(t, () => true, { protocolOf });
  source.publish('3');
  lead();
  await until('the problem is shown', async () => (await readProblems(client)).length > 0);
  t.match(await readProblems(client), [{ code: 'MachineBehind', title: /n1 cannot get version 3/ }]);
  t.strictSame(started, []);
  source.publish('2', '3');
  await until('all run 3', () => machines.every(({ system }) => system.version === '3'), 8 * 3_600);
  t.strictSame(await readProblems(client), []);
});

t.test('a site that was updated machine by machine gives its version to the last one', async (t) => {
  const { machines, started, lead } = await openSite(t, () => true, { source: null });
  const update = async (index: number) => {
    machines[index]!.slots.installByHand('2');
    machines[index]!.restart();
    await until('it runs 2', () => machines[index]!.system.version === '2');
  };
  lead();
  await update(0);
  await t.rejects(until('another machine follows the first', () => started.length > 1, 3_600));
  await update(1);
  await until('the last machine follows', () => machines[2]!.system.version === '2');
});
