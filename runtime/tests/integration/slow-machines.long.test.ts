/**
 * Tests that machines with a small share of a processor form a cluster. A timeout must not abort work that is
 * slow but makes progress.
 */
import t from 'tap';
import { until } from '../../testing/until.ts';
import { slowDown } from './testing/slow-down.ts';
import { makeNodes, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(500_000);
const limitSeconds = 400;

t.test('agents form one working cluster, although each has only a twentieth of a processor', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  for (const node of nodes) node.start();
  await until('all agents have started', async () =>
    nodes.every(({ output }) => /node agent started/.test(output)),
  );
  // The pauses are longer than many time limits for answers, such as `answerMilliseconds` in `reporter.ts`.
  const end = slowDown(nodes, { runMilliseconds: 300, stopMilliseconds: 5_700 });
  t.teardown(end);
  const hasEntered = ({ output }: (typeof nodes)[number]): boolean => /this node is a member/.test(output);
  await until('all nodes are members', async () => nodes.every(hasEntered), limitSeconds);
  const founders = nodes.filter(({ output }) => /starting the cluster/.test(output));
  t.equal(founders.length, 1, 'one node has started the cluster');
  end();
  await untilHighlyAvailable(nodes);
  await nodes[0]?.put('slow/key', 'kept');
  t.equal(await nodes[2]?.get('slow/key'), 'kept');
});
