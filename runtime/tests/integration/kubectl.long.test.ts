/** Plays the kubectl transcripts against the leader, and against a follower. */
import t, { type Test } from 'tap';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { loopbackCluster, makeNodes, type TestNode } from './testing/test-cluster.ts';
import { type Person, play } from './testing/transcript.ts';
import { transcripts } from './transcripts/all.ts';

t.setTimeout(600_000);

t.test('kubectl gives the expected output, with the leader or a follower', async (t) => {
  const operator = makeOperator(t, t.testdir());
  const operators = [{ name: operator.name, key: operator.key }];
  const nodes = await makeNodes(t, { size: 3, api: true, more: { operators } });
  for (const node of nodes) node.start();
  const { leader: leading } = await untilWhole(loopbackCluster(nodes));
  const follower = nodes.find((node) => node !== leading) as TestNode;
  await until('the API answers', async () => (await operator.kubectl(follower, ['version'])).code === 0);
  // Use both nodes at the same time, with different namespaces.
  t.jobs = 2;
  const places = [
    ['leader', leading],
    ['follower', follower],
  ] as const;
  await Promise.all(
    places.map(([place, node]) =>
      t.test(`kubectl gives the expected output with the ${place}`, { buffered: true }, async (t) => {
        const person: Person = {
          kubectl: (words, typed) => operator.kubectl(node, words, typed),
          follow: (words) => operator.follow(node, words),
          write: operator.write,
        };
        for (const [index, transcript] of transcripts.entries()) {
          await play(t as Test, transcript, { person, namespace: `${place}-${index}` });
        }
      }),
    ),
  );
});
