import t from 'tap';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { cri } from '../engine/cri-messages.ts';
import { pacer } from '../sync-pod.ts';
import { podUidLabel } from './labels.ts';
import { Semaphore } from './semaphore.ts';
import { groupAnnotation, ShimGroups } from './shim-groups.ts';

const podOf = (uid: string, more = {}): Pod => ({
  metadata: { uid, ...more },
  spec: { containers: [{ name: 'a' }] },
});
const sandbox = {
  state: cri.sandboxState.ready,
  labels: { [podUidLabel]: 'old' },
  annotations: { [groupAnnotation]: 'pods' },
};
const engine = { listPodSandbox: async () => ({ items: [sandbox] }) } as unknown as CriClient;

t.test('ShimGroups fills one shim after the other, beginning with those that run', async (t) => {
  const pods = Array.from({ length: 24 }, (_, index) => podOf(`p${index}`));
  const shims = new ShimGroups(engine, () => [podOf('old'), ...pods]);
  const groups = await Promise.all(pods.map((pod) => shims.join(pod)));
  t.equal(groups[0], 'pods');
  t.same(
    [...Map.groupBy(groups, String).values()].map(({ length }) => length),
    [9, 10, 5],
  );
  t.notOk(groups.includes(await shims.join(podOf('system', { namespace: 'kube-system' }))));
});

t.test('ShimGroups avoids a shim that is about to exit', async (t) => {
  const shims = new ShimGroups(engine, () => [podOf('old', { deletionTimestamp: '2026-01-01T00:00:00Z' })]);
  t.not(await shims.join(podOf('new')), 'pods');
});

t.test('pacer lets other work run between the steps of many pods', async (t) => {
  const pace = pacer();
  let steps = 0;
  const all = Array.from({ length: 100 }, () => pace().then(() => (steps += 1)));
  await all[0];
  await new Promise(setImmediate);
  t.ok(steps <= 2);
  t.equal((await Promise.all(all)).at(-1), 100);
});

t.test('Turns lets urgent operations overtake the waiting ones', async (t) => {
  const startLimit = new Semaphore(1);
  const order: string[] = [];
  const note = (name: string) => async () => order.push(name);
  await Promise.all([
    startLimit.take(note('a')),
    startLimit.take(note('b')),
    startLimit.takeFirst(note('c')),
    startLimit.takeFirst(note('d')),
  ]);
  t.same(order, ['a', 'c', 'd', 'b']);
});
