/** Runs agents as processes, and tests settings that apply to the whole cluster. */
import t from 'tap';
import type { SettingsAnswer } from '../../admin/protocol.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import type { ConfigReport } from '../../config/explain.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const run = (node: TestNode, ...words: string[]) =>
  trivetAt(node)
    .with({ timeout: 120_000 })
    .runSync(['config', ...words]);

async function explained(node: TestNode, key: string) {
  const report = (await node.request('config.show')) as ConfigReport;
  const found = report.values.find(({ path }) => path.join('.') === key);
  return { value: found?.value, source: found?.origin?.source ?? 'default', changed: report.changed };
}

/** Waits until every node reports this value. Each node is asked separately. */
async function untilAll(nodes: readonly TestNode[], key: string, expected: object): Promise<void> {
  const wanted = JSON.stringify(expected);
  for (const node of nodes)
    await until(
      `${key} is ${wanted} everywhere`,
      async () => JSON.stringify(await explained(node, key)) === wanted,
    );
}

t.test('a setting applies to all nodes, immediately or after their next start', async (t) => {
  // One of the four nodes becomes a spare. It stores no data, and gets the settings from the leader.
  const nodes = await makeNodes(t, { size: 4, more: { roles: { voters: 3, standbys: 0 } } });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const [first] = nodes as [TestNode, ...TestNode[]];
  const status = await until('the cluster has four members, and one is a spare', async () => {
    const now = await first.status();
    return now.nodes.length === 4 && now.nodes.some(({ role }) => role === 'spare') ? now : null;
  });
  const spare = (await Promise.all(nodes.map(async (node) => ({ node, id: (await node.info()).id })))).find(
    ({ id }) => status.nodes.find((each) => each.id === id)?.role === 'spare',
  )!.node;
  const follower = nodes.find((node) => node !== spare)!;

  const set = run(spare, 'set', 'cluster.certificateHours', '700');
  t.same(set, { code: 0, out: 'cluster.certificateHours is 700 in the whole cluster now.\n', err: '' });
  await untilAll(nodes, 'cluster.certificateHours', { value: 700, source: 'cluster', changed: false });

  t.equal(run(follower, 'set', 'roles.standbys', '1').code, 0);
  await until('the spare is a standby now', async () =>
    (await first.status()).nodes.every(({ role }) => role !== 'spare'),
  );
  await untilAll(nodes, 'roles.standbys', { value: 1, source: 'cluster', changed: false });
  const { out } = run(follower, '--explain');
  t.match(
    out,
    /roles\.standbys: 1 +# the cluster \(trivet config settings\)\n {2}instead of 0 +# .*config\.json, line \d/,
  );

  const later = run(follower, 'set', 'datastore.keepRevisions', '5000');
  t.match(later, { code: 0, out: /is 5000 in the whole cluster: each node uses it from its next start on/ });
  await untilAll(nodes, 'datastore.keepRevisions', { value: 1_000_000, source: 'default', changed: true });
  t.match((await first.status()).warnings, [/the agent uses the new one from its next start on/]);
  await untilAll(nodes, 'roles.standbys', { value: 1, source: 'cluster', changed: true });

  for (const node of nodes) await node.stop('SIGKILL');
  first.start();
  await until('the restarted node answers', () => first.info());
  const all = [
    ['datastore.keepRevisions', 5_000],
    ['roles.standbys', 1],
    ['cluster.certificateHours', 700],
  ] as const;
  for (const [key, value] of all)
    t.same(
      await explained(first, key),
      { value, source: 'cluster', changed: false },
      'the restarted node knows the setting without its peers',
    );
  for (const node of nodes.slice(1)) node.start();
  await untilHighlyAvailable(nodes);

  t.match(run(first, 'unset', 'roles.standbys'), { code: 0, out: /is not set in the cluster any more/ });
  await untilAll(nodes, 'roles.standbys', { value: 0, source: 'image', changed: false });
  t.equal(
    run(nodes[3]!, 'settings').out,
    'cluster.certificateHours: 700\ndatastore.keepRevisions: 5000  # used by each node from its next start on\n',
  );
});

t.test('the setting cluster.evictAfterSeconds applies immediately to new pods on every node', async (t) => {
  const operator = makeOperator(t, t.testdir());
  const more = {
    roles: { voters: 1, standbys: 0 },
    operators: [{ name: operator.name, key: operator.key }],
  };
  const nodes = await makeNodes(t, { size: 2, expect: 2, api: true, more });
  for (const node of nodes) node.start();
  const expected = (title: string, seconds: string) =>
    Promise.all(
      nodes.map((node) =>
        until(title, async () => {
          const jsonpath = 'jsonpath={.spec.tolerations[*].tolerationSeconds}';
          const words = ['run', 'web', '--image=web', '--dry-run=server', '-o', jsonpath];
          return (await operator.kubectl(node, words)).out === seconds;
        }),
      ),
    );
  await expected('a pod tolerates a lost node for 30 seconds', '30 30');
  t.match(run(nodes[1]!, 'set', 'cluster.evictAfterSeconds', 'soon'), {
    code: 2,
    err: /^trivet: cluster\.evictAfterSeconds: .*number/,
  });
  t.equal(run(nodes[1]!, 'set', 'cluster.evictAfterSeconds', '75').code, 0);
  await expected('a pod tolerates a lost node for 75 seconds', '75 75');
  t.equal(run(nodes[0]!, 'unset', 'cluster.evictAfterSeconds').code, 0);
  await expected('the default applies again', '30 30');
});

t.test('a node refuses an invalid setting, and writes nothing', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  node.start();
  await untilLeading(loopbackCluster([node]));
  const settings = async () =>
    ((await node.request('settings', { action: 'list' })) as SettingsAnswer).settings;
  await until('the node lists its settings', settings);
  const cases: readonly (readonly [readonly string[], number, RegExp])[] = [
    [['set', 'roles.voters', '4'], 2, /^trivet: roles\.voters: must be odd: .* Nothing was changed\.\n$/],
    [['set', 'roles.vaters', '5'], 2, /did you mean "roles\.voters"\?/],
    [['set', 'node.name', 'other'], 2, /set on each machine/],
    [['set', 'roles.voters'], 2, /Usage: trivet config set KEY VALUE/],
    [['unset', 'roles.voters'], 1, /roles\.voters is not set in the cluster: trivet config settings/],
    [['sett', 'roles.voters', '5'], 2, /There is no "config sett": use set, unset, settings/],
  ];
  for (const [words, code, message] of cases) {
    const done = run(node, ...words);
    t.equal(done.code, code, words.join(' '));
    t.match(done.err, message);
  }
  // The command line refuses these values already. The agent must refuse them as well.
  await t.rejects(node.request('settings', { action: 'set', key: 'roles.voters', value: 4 }), /must be odd/);
  await t.rejects(node.request('settings', { action: 'set', key: 'roles.voters' }), /value/);
  t.same(await settings(), []);
  t.match(
    run(node, 'settings').out,
    /^No setting is set in the cluster\. Possible settings: roles\.voters, /,
  );
});
