/** Runs agents as processes, and tests `trivet enable`, `disable` and `addons`. */

import t from 'tap';
import { summarize } from '../../testing/command.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const trivet = (node: TestNode, words: string) =>
  summarize(trivetAt(node).with({ timeout: 120_000 }).runSync(words));

const untilPrints = (node: TestNode, words: string, expected: RegExp): Promise<string> =>
  until(`${words} prints ${expected}`, () => {
    const printed = trivet(node, words);
    return expected.test(printed) ? printed : Promise.reject(printed);
  });

t.test('an addon reaches every node, also a later one, and keeps its data until asked', async (t) => {
  const more = { roles: { standbys: 0 }, addons: { certificates: { enabled: false, days: 99 } } };
  const nodes = await makeNodes(t, { size: 4, api: true, more });
  const [first, second, third, late] = nodes as [TestNode, TestNode, TestNode, TestNode];
  for (const node of [first, second, third]) node.start();
  await untilHighlyAvailable([first, second, third]);
  await untilPrints(first, 'site-ca', /^1 .*not enabled.*trivet enable certificates/);

  await untilPrints(second, 'addons', /^0 /);
  const running = /certificates +running .*\n {2}domains=a\.net,local\n {2}days=99\n/;
  t.match(trivet(second, 'enable certificates --set domains=a.net,local'), running);
  const authority = await untilPrints(third, 'site-ca', /^0 -----BEGIN CERTIFICATE/);
  late.start();
  await untilPrints(late, 'addons', running);
  await untilPrints(late, 'addons', /^0 (?!.*warning:)/s);

  t.match(trivet(late, 'disable certificates'), /^0 certificates +disabled.*Kept: the CA of the site/s);
  t.match(trivet(first, 'enable certificates --unset domains --set days=5'), /running .*\n {2}days=5\n/);
  t.equal(trivet(first, 'site-ca'), authority);
  t.match(trivet(first, 'disable certificates --delete-data'), /^0 .*Deleted: the CA/s);
  trivet(first, 'enable certificates');
  t.not(await untilPrints(first, 'site-ca', /^0 /), authority);

  await Promise.all([first, second, late].map((node) => node.stop('SIGKILL')));
  late.start();
  await untilPrints(late, 'addons', /certificates +running.*days=5.*warning: This node reaches no quorum/s);
});
