/**
 * Tests a write that takes long because the other members do not answer for a while. kubectl must still get
 * its result.
 */
import t from 'tap';
import { askAgent } from '../../admin/client.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { loopbackCluster, makeNodes } from './testing/test-cluster.ts';

t.setTimeout(180_000);

const stallMilliseconds = 16_000;

t.test('kubectl gets the result of a write, even if no majority answers for 16 seconds', async (t) => {
  const operator = makeOperator(t, t.testdir());
  const operators = [{ name: operator.name, key: operator.key }];
  const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
  for (const node of nodes) node.start();
  const { leader: leading } = await untilWhole(loopbackCluster(nodes));
  const words = ['configmap', 'first', '--from-literal=k=v'];
  await until('there is a namespace to write to', async () => {
    return (await operator.kubectl(leading, ['create', ...words])).code === 0;
  });
  const others = nodes.filter((node) => node !== leading);
  const signal = (name: NodeJS.Signals): void => {
    for (const { pid } of others) if (pid !== null) process.kill(pid, name);
  };
  signal('SIGSTOP');
  t.teardown(() => signal('SIGCONT'));
  const started = performance.now();
  const writes = Promise.all([
    operator.kubectl(leading, ['create', 'configmap', 'second']),
    operator.kubectl(leading, ['delete', 'configmap', 'first', '--wait=false']),
    // This has the time limit of `trivet kv put`. That of `leading.put` ends 4 seconds after the stall.
    askAgent(leading.socket, 'kv.put', { key: 'k', value: 'v' }),
  ]);
  setTimeout(() => signal('SIGCONT'), stallMilliseconds);
  const [created, deleted] = await writes;
  const lateMilliseconds = Math.round(performance.now() - started - stallMilliseconds);
  t.ok(lateMilliseconds > 0, `the last write ends ${lateMilliseconds} ms after the stall`);
  t.match(created, { code: 0, out: 'configmap/second created\n', err: '' });
  t.match(deleted, { code: 0, out: /"first" deleted/, err: '' });
});
