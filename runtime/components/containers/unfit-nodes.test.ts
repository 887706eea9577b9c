import t from 'tap';
import { unfitWarnings } from './unfit-nodes.ts';

const disk = 'no containers run: the data partition has 115 MB, and containers need 1000 MB';
const memory = 'no containers run: the machine has 300 MB of memory, and containers need 400 MB';
const off = 'no containers run: they are switched off (node.containers)';
const warningsFor = (...messages: readonly string[]) =>
  unfitWarnings(
    messages.map((message, i) => ({
      metadata: { name: `n${i + 1}` },
      status: { conditions: [{ type: 'Ready', message }] },
    })),
  );

t.test('unfitWarnings names a machine that is too small, if no other one can run containers', async (t) => {
  t.match(warningsFor(disk), [/^No node can run containers.* On n1, the data partition has 115 MB, and/]);
  t.match(warningsFor(off, memory), [/On n2, the machine has 300 MB of memory/]);
  t.same(warningsFor(disk, 'no containers run: the engine starts'), []);
  t.same(warningsFor(off, off), []);
  t.same(warningsFor(), []);
});
