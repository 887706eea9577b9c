/** Reaches a cluster of agents by its name, after one command with `--server`. */
import t from 'tap';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { until } from '../../testing/until.ts';
import { makePerson, trivet } from './testing/person.ts';
import { makeNodes, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

t.test('a site is remembered with all its addresses', async (t) => {
  t.testdir({});
  const { home, publicKey, keys } = makePerson(t, 'home');
  const more = { operators: [{ name: 'ada', key: publicKey }] };
  const nodes = await makeNodes(t, { size: 3, more });
  const first = nodes[0]!;
  const run = (line: string) => trivet(home, ...line.split(' '));
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes, 120);
  t.has(await run(`kv put soup tomato --server ${first.address}`), { code: 0 });
  const [listed] = JSON.parse((await run('clusters --json')).out);
  t.strictSame(listed.addresses.sort(), nodes.map(({ address }) => address).sort());

  await first.stop('SIGKILL');
  t.match(await run('kv put soup lentil'), { code: 2, err: /add --cluster test\n/ });
  t.match(await run('kv get soup'), { code: 0, out: 'tomato', err: /using the site test/ });
  t.has(await run('kv put soup lentil --cluster test'), { code: 0, err: '' });
  const { err } = await run('update status');
  t.equal(err.match(/ answers; --node/g)?.length, 1, 'a command that connects twice names its machine once');
  t.match(await run('recover --cluster test'), { code: 2, err: /add --node with one of / });
  for (const node of nodes.slice(1)) {
    const { name } = (await node.status()).self;
    t.match((await run(`status --node ${name}`)).out, `this node: ${name} `);
  }
  t.strictSame(
    new KnownClusters(keys).find('test')?.servers,
    [first.address],
    'only the typed address is reserved, so another site may use the others',
  );

  await Promise.all(nodes.slice(1).map((node) => node.stop('SIGKILL')));
  const blank = (await makeNodes(t, { size: 3, more }))[0]!;
  blank.start();
  await until('the blank machine answers', () => blank.status());
  const known = new KnownClusters(keys);
  // The typed address stays a member's, because it would otherwise count as a tunnel.
  known.save({ ...known.find('test')!, members: [first.address, blank.address] });
  t.match(
    await run('status'),
    { code: 1, err: /No machine of test answers.*is not a member/s },
    'a blank machine cannot stand in for the site',
  );
  t.match(await run('clusters forget test'), { code: 0, out: /No cluster is known/ });
});
