import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { askAgent } from '../../admin/client.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes } from './testing/test-cluster.ts';

t.setTimeout(300_000);

async function openNode(t: Test, moreApi: Record<string, unknown>) {
  const directory = t.testdir();
  const { name, key, kubectl } = makeOperator(t, directory);
  const options = { size: 1, expect: 1, api: true, moreApi, more: { operators: [{ name, key }] } } as const;
  const node = (await makeNodes(t, options))[0]!;
  const run = (words: string) => kubectl(node, words.split(' '));
  return {
    node,
    run,
    previous: unpackReleasedProgram(t, releasedCommits['0.5.0'], directory),
    untilShown: (words: string, wanted: string) =>
      until(`${words} shows ${wanted}`, async () => (await run(words)).out.includes(wanted), 60),
    status: () => askAgent(node.socket, 'status'),
  };
}

t.test('data of Kubernetes 1.32 is switched when it is opened alone, and 0.5.0 can read it', async (t) => {
  const { node, run, previous, untilShown, status } = await openNode(t, { version: 1.32 });
  if (previous === null) return;
  const set = (value: number) =>
    askAgent(node.socket, 'settings', { action: 'set', key: 'api.version', value });
  const replicaSets = async () => (await run('get rs -o name')).out;
  node.runBy(previous);
  node.start();
  await untilShown('get nodes', 'v1.32.');
  await set(1.32);
  await run('create deployment web --image=web');
  await untilShown('get pods', 'web-');
  const [sets, pods] = [await replicaSets(), (await run('get pods -o name')).out];
  await node.stop('SIGTERM');

  node.runBy(undefined);
  node.start();
  await untilShown('get nodes', 'v1.36.');
  await untilShown('get --raw /apis/networking.k8s.io/v1/servicecidrs/kubernetes', '"Ready"');
  await until('the feature is on', async () => (await status()).features?.includes('kubernetes-1.36'));
  await until('the template is migrated', async () => {
    const { out } = await run('get --raw /apis/apps/v1/namespaces/default/deployments/web');
    return out.includes('"template":{"metadata":{"labels"');
  });
  t.same([await replicaSets(), (await run('get pods -o name')).out], [sets, pods], 'no pod was replaced');
  t.match((await status()).warnings.join(), 'remove api.version');
  await t.rejects(set(1.32), /serves only Kubernetes 1.36/);
  await node.stop('SIGKILL');

  node.runBy(previous);
  node.start();
  await untilShown('get --raw /version', 'v1.36.');
});

t.test('a new cluster has the record and the features that 0.5.0 expects', async (t) => {
  const { node, previous, untilShown, status } = await openNode(t, {});
  if (previous === null) return;
  node.start();
  await untilShown('get serviceaccounts', 'default');
  t.same((await status()).features?.toSorted(), ['kubernetes-1.36', 'leader-leases']);
  await node.stop('SIGTERM');
  node.runBy(previous);
  node.start();
  await untilShown('get nodes', 'v1.36.4+trivet.0.5.0');
});
