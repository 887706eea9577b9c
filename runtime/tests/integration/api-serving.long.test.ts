/**
 * Tests a node without a leader: it ends the watches of the Kubernetes API and accepts no new ones, so that
 * clients use another node.
 */
import t from 'tap';
import { askAgent } from '../../admin/client.ts';
import { codec } from '../../datastore/etcd/messages.ts';
import { answerOf, RawClient } from '../../datastore/testing/raw-client.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(240_000);

t.test(
  'a node ends API watches when it loses its leader, and serves new watches once it has a leader again',
  async (t) => {
    const operator = makeOperator(t, t.testdir());
    const operators = [{ name: operator.name, key: operator.key }];
    const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
    for (const node of nodes) node.start();
    await untilHighlyAvailable(nodes);
    const [left, ...others] = nodes as [TestNode, ...TestNode[]];
    const raw = (path: string) => operator.kubectl(left, ['get', '--raw', path]);
    await until('the node is ready', async () => (await raw('/readyz')).out === 'ok');
    t.match(await raw('/healthz/etcd'), { code: 0, out: 'ok' });
    t.match(await raw('/healthz/log'), { code: 0, out: 'ok' });
    t.match(await raw('/metrics/slis'), { out: /^kubernetes_healthcheck\{name="etcd",type="readyz"\} 1$/m });
    t.match(await raw('/readyz?verbose'), { out: /^\[\+\]poststarthook\/rbac\/bootstrap-roles ok$/m });
    const watch = await operator.follow(left, ['get', '--raw', '/api/v1/configmaps?watch=1']);
    using etcd = new RawClient(left.etcdSocket);
    const openWatch = (headers: Record<string, string>) => {
      const stream = etcd.open('Watch/Watch', headers);
      const range = { key: Buffer.from('k') };
      stream.write(codec('WatchRequest').encodeFramed({ createRequest: range }));
      return stream;
    };
    const [demanding, patient] = [openWatch({ hasleader: 'true' }), openWatch({})];
    const ended = new Promise<Record<string, unknown>>((resolve) => demanding.once('trailers', resolve));
    await Promise.all([demanding, patient].map((one) => new Promise((resolve) => one.once('data', resolve))));
    demanding.resume();
    for (const node of others) await node.stop('SIGKILL');

    await until('the watch ends', async () => watch.said().code !== null);
    t.match(await ended, { 'grpc-status': /^14$/, 'grpc-message': 'etcdserver: no leader' });
    t.notOk(patient.closed, 'as in etcd, a client that does not require a leader keeps its watch');
    t.match(await answerOf(openWatch({ hasleader: 'true' })), { code: 14, text: 'etcdserver: no leader' });
    t.match(await raw('/readyz'), { code: 1, err: /etcd failed|internal server error/ });
    t.match(
      await raw('/livez'),
      { code: 0, out: 'ok' },
      'the liveness check still succeeds, because a restart would not help',
    );
    const refused = await operator.kubectl(left, ['get', '--raw', '/api/v1/configmaps?watch=1', '-v=8']);
    t.match(refused.err, /503 Service Unavailable/);
    t.match(refused.err, /Retry-After: 1/i);
    t.match(refused.err, /watches cannot be served now/);

    for (const node of others) node.start();
    await until('the node is ready again', async () => (await raw('/readyz')).out === 'ok');
    const again = await operator.follow(left, [
      'get',
      '--raw',
      '/api/v1/namespaces?watch=1&resourceVersion=0',
    ]);
    await until('a new watch sends events', async () => again.said().out.includes('kube-system'));
  },
);

t.test('a node whose API is disabled says so, and does not suggest another attempt', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  node.start();
  await until('the node leads', async () => (await node.status()).leader !== null);
  const restart = { version: '2', retry: false, force: false, waitedSeconds: 0 };
  await t.rejects(askAgent(node.socket, 'update.restart', restart), {
    reason: 'disabled',
    message: /api\.enabled/,
  });
});
