/** Updates a cluster of 0.5.0 node by node, uses the new records and settings, and rolls all nodes back. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { until } from '../../testing/until.ts';
import { makePerson, trivet } from './testing/person.ts';
import { unpackReleasedProgram, untilUpdatable } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

t.test('members of 0.5.0 work beside the new version, and read what it has stored', async (t) => {
  const program = unpackReleasedProgram(t, releasedCommits['0.5.0'], t.testdir({}));
  if (program === null) return;
  const [ada, eve, bob] = [makePerson(t, 'ada'), makePerson(t, 'eve'), makePerson(t, 'bob')];
  const more = { operators: [{ name: 'ada', key: ada.publicKey }] };
  const nodes = await makeNodes(t, { size: 3, api: true, more, programOf: () => program });
  const [a, b, c] = nodes as [TestNode, TestNode, TestNode];
  const restart = async (node: TestNode, by: string | undefined): Promise<void> => {
    await node.stop('SIGTERM');
    node.runBy(by);
    node.start();
    await untilHighlyAvailable(nodes);
  };
  const run = ({ home }: typeof ada, node: TestNode, ...words: string[]) =>
    trivet(home, ...words, '--server', node.address);
  const succeed = (person: typeof ada, node: TestNode, ...words: string[]) =>
    until(`trivet ${words.join(' ')} succeeds`, async () => {
      const { code, out } = await run(person, node, ...words);
      return code === 0 ? out : null;
    });
  const add = (by: typeof ada, node: TestNode, name: string, { publicKey }: typeof ada) => {
    writeFileSync(path.join(by.home, 'new.pub'), publicKey);
    return succeed(by, node, 'operators', 'add', name, 'new.pub', '--role', 'full');
  };
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  await untilUpdatable(nodes);

  await restart(a, undefined);
  await add(ada, a, 'eve', eve);
  await succeed(eve, c, 'kv', 'put', 'written', 'in a mixed cluster');
  await restart(b, undefined);
  await restart(c, undefined);
  await add(eve, a, 'bob', bob);
  await succeed(eve, a, 'token', 'create');
  await succeed(ada, a, 'config', 'set', 'updates.automatic', 'false');
  await succeed(ada, a, 'config', 'set', 'node.forwarding', '[{"from": "eth0", "to": "pods"}]');
  t.match(await succeed(ada, a, 'operators'), /bob.*eve/);

  for (const node of nodes) await restart(node, program);
  t.match(await succeed(bob, b, 'kv', 'get', 'written'), /in a mixed cluster/);
  t.equal(JSON.parse(await succeed(ada, b, 'token', 'list', '--json')).tokens.length, 1);
  t.match(await succeed(ada, b, 'config', 'settings'), /updates\.automatic.*false/);
  const removal = await run(ada, b, 'operators', 'remove', 'eve', '--revoke-issued');
  t.match(removal, { code: 1 }, 'a leader of 0.5.0 cannot revoke them, and the command says so');
  t.comment(removal.err);
});
