/**
 * Runs three agents as processes. One agent's clock is wrong by decades. The API uses the time on which the
 * majority of nodes agree.
 */
import t from 'tap';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';
import { whoami } from './testing/whoami.ts';

t.setTimeout(300_000);

const yearMilliseconds = 365 * 86_400_000;

t.test('a node with a wrong clock serves the API with the time of the others', async (t) => {
  const operator = makeOperator(t, t.testdir());
  const operators = [{ name: operator.name, key: operator.key }];
  // The third node's clock is 73 years ahead. By this clock, the tokens (valid for an hour) have expired.
  const clockShiftOf = (index: number): number => (index === 2 ? 73 * yearMilliseconds : 0);
  const nodes = await makeNodes(t, { size: 3, api: true, more: { operators }, clockShiftOf });
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const [right, , wrong] = nodes as [TestNode, TestNode, TestNode];
  const { kubectl } = operator;
  await until('the node with the wrong clock accepts the certificate of an operator', async () => {
    return (await kubectl(wrong, ['get', 'namespace', 'default'])).code === 0;
  });
  const made = await kubectl(wrong, ['create', 'configmap', 'a']);
  t.equal(made.code, 0, made.err);
  const timed = await kubectl(right, [
    'get',
    'configmap',
    'a',
    '-o',
    'jsonpath={.metadata.creationTimestamp}',
  ]);
  t.ok(Math.abs(Date.parse(timed.out) - Date.now()) < 600_000, `the object was created at ${timed.out}`);
  for (const [issuer, decide] of [
    [right, wrong],
    [wrong, right],
  ] as const) {
    const token = await until('the default service account exists', async () => {
      const said = await kubectl(issuer, ['create', 'token', 'default', '--duration=1h']);
      return said.code === 0 ? said.out.trim() : null;
    });
    const answer = await whoami(decide, {}, { authorization: `Bearer ${token}` });
    const username = 'system:serviceaccount:default:default';
    t.match(answer, { code: 201, status: { userInfo: { username } } }, 'the other node accepts the token');
  }
  // Only the leader compares the clocks, and a new leader must first get the reports.
  await until('the status warns of the wrong clock', async () => {
    const { warnings } = await right.status();
    const warning = warnings.find((text) => /clock/.test(text)) ?? '';
    return /its clock is 266\d\d days ahead of that of most nodes.*time server/.test(warning);
  });
});
