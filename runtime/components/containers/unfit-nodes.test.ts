import os from 'node:os';
import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { sentencesOf } from '../../base/problems/problem.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { openCluster } from '../../kubernetes/controllers/testing/open-cluster.ts';
import type { ComponentContext } from '../component.ts';
import { start } from './start.ts';
import { unfitWarnings } from './unfit-nodes.ts';

const disk = 'no containers run: the data partition has 115 MB, and containers need 1000 MB';
const memory = 'no containers run: the machine has 300 MB of memory, and containers need 400 MB';
const off = 'no containers run: they are switched off (node.containers)';
const warningsFor = (...messages: readonly string[]) =>
  unfitWarnings(
    messages.map((message, i) => ({
      metadata: { name: `n${i + 1}` },
      status: { conditions: [{ type: 'Ready', status: 'False', message }] },
    })),
  );

t.test('unfitWarnings names a machine that is too small, if no other one can run containers', async (t) => {
  t.match(warningsFor(disk), [/^No node can run containers.* On n1, the data partition has 115 MB, and/]);
  t.match(warningsFor(off, memory), [/On n2, the machine has 300 MB of memory/]);
  t.same(warningsFor(disk, 'no containers run: the engine starts'), []);
  t.same(warningsFor(off, off), []);
  t.same(warningsFor(), []);
});

t.test('a small machine warns when its Node has the reason that it gives', async (t) => {
  const { client } = await openCluster(t);
  const directory = t.testdirName;
  t.capture(os, 'totalmem', () => 300_000_000);
  const { problem, clusterProblems } = await start({
    client,
    config: () => ({ node: {}, containers: { images: directory }, dataDirectory: directory }),
    credentials: () => ({}),
    log: createLog(() => {}),
  } as unknown as ComponentContext);
  const status = { conditions: [{ type: 'Ready', status: 'False', message: problem() }] };
  await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' }, status });
  t.match((await clusterProblems?.())?.map(sentencesOf), [/^No node can run containers.* 300 MB of memory/]);
});
