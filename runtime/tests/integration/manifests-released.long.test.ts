/**
 * Tests that a cluster keeps following a Git branch after it loses its leader. One member runs the first
 * release.
 */
import t from 'tap';
import { mapOf, openSourceServer } from '../../components/manifests/fetch/testing/source-server.ts';
import { until } from '../../testing/until.ts';
import { firstRelease, unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

t.test('the next leader refuses an old commit, while one member runs the first release', async (t) => {
  const program = unpackReleasedProgram(t, firstRelease, t.testdir());
  if (program === null) return;
  const { makeKey, makeRepository } = await openSourceServer(t);
  const key = makeKey('ada');
  const { url, commit, git } = makeRepository('shop');
  const first = commit({ 'a.yaml': mapOf('first') }, key);
  const second = commit({ 'a.yaml': mapOf('second') }, key);
  const programOf = (index: number) => (index === 2 ? program : undefined);
  const nodes = await makeNodes(t, { size: 3, api: true, programOf });
  const [one, two, released] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  // A leader of the first release would refuse the setting.
  await released.stop('SIGTERM');
  const value = [{ name: 'shop', git: url, branch: 'main', signers: [key.line], pollSeconds: 5 }];
  await until('the source is set', () =>
    one.request('settings', { action: 'set', key: 'manifests.sources', value }),
  );
  released.start();
  await untilHighlyAvailable(nodes);
  const has = async (name: string) => (await released.get(`/registry/configmaps/default/${name}`)) !== null;
  await until('the branch is applied', () => has('second'), 120);

  const [leader, other] = one.output.includes('accepted new manifests') ? [one, two] : [two, one];
  await leader.stop('SIGKILL');
  git('reset', '--hard', first);
  const isRefused = async () =>
    (await other.status()).warnings.some((text) => text.includes('does not descend'));
  await until('the next leader refuses the old commit', isRefused, 180);
  t.notOk(await has('first'));
  git('reset', '--hard', second);
  commit({ 'a.yaml': mapOf('third') }, key);
  await until('the next commit is applied', () => has('third'));
  await until('it passes its trial of a minute, and prunes', async () => !(await has('second')), 180);

  await released.stop('SIGTERM');
  released.start();
  t.ok(
    await until('the member that runs the first release starts again with the setting', () => has('third')),
  );
});
