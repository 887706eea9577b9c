import t from 'tap';
import { askAgent } from '../../admin/client.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes } from './testing/test-cluster.ts';

t.setTimeout(300_000);

t.test('a running node switches from Kubernetes 1.32 to 1.36, and stays there', async (t) => {
  const { name, key, kubectl } = makeOperator(t, t.testdir());
  const options = {
    size: 1,
    expect: 1,
    api: true,
    moreApi: { version: 1.32 },
    more: { operators: [{ name, key }] },
  } as const;
  const node = (await makeNodes(t, options))[0]!;
  const untilShown = (words: string, wanted: string) =>
    until(`${words} shows ${wanted}`, async () =>
      (await kubectl(node, words.split(' '))).out.includes(wanted),
    );
  node.start();
  await untilShown('get nodes', 'v1.32.');
  await kubectl(node, ['create', 'role', 'terminal', '--verb=get', '--resource=pods/exec']);
  t.equal((await kubectl(node, ['get', '--raw', '/apis/resource.k8s.io/v1'])).code, 1);
  const { findings } = await askAgent(node.socket, 'kubernetes.check');
  t.strictSame(
    findings.map(({ object }) => object),
    ['Role default/terminal'],
  );

  const set = (value: number) =>
    askAgent(node.socket, 'settings', { action: 'set', key: 'api.version', value });
  await set(1.36);
  await untilShown('get nodes', 'v1.36.');
  await untilShown('get --raw /apis/networking.k8s.io/v1/servicecidrs/kubernetes', '"Ready"');
  await untilShown('get --raw /openapi/v3', 'apis/resource.k8s.io/v1');
  await t.rejects(set(1.32), /cannot return to 1.32/);
  await node.stop('SIGKILL');
  node.start();
  await untilShown('get --raw /version', 'v1.36.');
});
