import path from 'node:path';
import t, { type Test } from 'tap';
import { BackgroundFiles } from '../../base/files/background-files.ts';
import { createLog } from '../../base/logging/log.ts';
import type { Configuration, NodeId } from '../../raft/types.ts';
import { until } from '../../testing/until.ts';
import { SealingKeeper } from './sealing-key.ts';

const [a, b] = ['a', 'b'] as [NodeId, NodeId];
const key = '0123456789abcdef'.repeat(4);
const roundMilliseconds = 5;

/** A node `b` whose configuration and peers the test controls. */
function open(t: Test) {
  const state = {
    configuration: { voters: [a], outgoing: [], learners: [b] } as Configuration,
    asked: [] as NodeId[],
  };
  const keeper = new SealingKeeper({
    dataDirectory: path.join(t.testdir({ pki: {} })),
    files: new BackgroundFiles(),
    self: b,
    configuration: () => state.configuration,
    request: async (id) => {
      state.asked.push(id);
      return { key };
    },
    log: createLog(() => {}),
    roundMilliseconds,
  });
  t.teardown(() => keeper.close());
  return { keeper, state };
}

const rounds = (count: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, count * roundMilliseconds));

t.test(
  'a node that has received the key keeps it, even if the node becomes a voter much later',
  async (t) => {
    const { keeper, state } = open(t);
    await keeper.take(a, { key });
    await rounds(60);
    t.ok(keeper.key, 'the node keeps the key although it does not vote yet');
    state.configuration = { voters: [b], outgoing: [], learners: [a] };
    await rounds(5);
    t.ok(keeper.key);
    state.configuration = { voters: [a], outgoing: [], learners: [b] };
    await until(
      'the key is deleted after the node has stopped being a voter',
      async () => keeper.key === null,
    );
  },
);

t.test('a node that has received the key, but never becomes a voter, deletes it in the end', async (t) => {
  const { keeper } = open(t);
  await keeper.take(a, { key });
  t.ok(keeper.key);
  await until('the key is deleted', async () => keeper.key === null);
});

t.test('a former voter that has deleted its data as a spare deletes the key too', async (t) => {
  const { keeper, state } = open(t);
  await keeper.take(a, { key });
  keeper.confirmSpare();
  t.ok(keeper.key, 'a key that was just given stays');
  state.configuration = { voters: [b], outgoing: [], learners: [] };
  await rounds(5);
  state.configuration = { voters: [], outgoing: [], learners: [] };
  await rounds(60);
  t.ok(keeper.key, 'a voter that has only lost its data keeps the key');
  await until('the key is deleted', async () => {
    keeper.confirmSpare();
    return keeper.key === null;
  });
});

t.test('a voter without the key also asks nodes that do not vote any more', async (t) => {
  const { keeper, state } = open(t);
  state.configuration = { voters: [b], outgoing: [], learners: [a] };
  await until('the voter has the key', async () => keeper.key !== null);
  t.same(state.asked, [a]);
});
