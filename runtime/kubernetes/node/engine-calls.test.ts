/** Limits the calls to a real container engine, which decide how fast many pods start. */
import t from 'tap';
import type { CriClient } from './engine/cri-client.ts';
import { whyNoContainers } from './engine/testing/engine.ts';
import { openNode } from './testing/open-node.ts';

const names = ['a', 'b', 'c', 'd', 'e', 'f'];
const acting = ['runPodSandbox', 'createContainer', 'startContainer'];
/** A start needs nine. An event that overtakes the answer to a list costs two more. */
const readsPerPod = 12;

t.setTimeout(180_000);

t.test('the start of a pod reads the engine rarely', { skip: whyNoContainers() }, async (t) => {
  const calls: string[] = [];
  const counting = (client: CriClient) =>
    Object.fromEntries(
      Object.entries(client).map(([name, call]) => [
        name,
        (...values: unknown[]) => {
          calls.push(name);
          return call(...values);
        },
      ]),
    ) as unknown as CriClient;
  const node = await openNode(t, { withParts: ({ engine }) => ({ engine: counting(engine.client) }) });
  const start = async (name: string): Promise<void> => {
    await node.create(name, ['sleep', '1000']);
    await node.untilMain(name, { ready: true });
  };
  await start('first');
  calls.length = 0;
  await Promise.all(names.map(start));
  const reads = calls.filter((name) => !acting.includes(name));
  t.equal(calls.length - reads.length, acting.length * names.length);
  t.ok(reads.length <= readsPerPod * names.length, `${reads.length / names.length} reads for each pod`, {
    reads,
  });
});
