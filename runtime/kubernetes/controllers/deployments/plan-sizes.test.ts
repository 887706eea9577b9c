import t from 'tap';
import {
  type Limits,
  limitsOf,
  planRecreation,
  planRollingUpdate,
  planScaling,
  type SizedSet,
  type Sizes,
} from './plan-sizes.ts';

function set(
  name: string,
  replicas: number,
  available = replicas,
  maxBefore: number | null = null,
): SizedSet {
  return { name, replicas, available, createdAt: name, maxBefore };
}

function sorted(sizes: Sizes): Readonly<Record<string, number>> {
  return Object.fromEntries([...sizes].sort());
}

t.test('limitsOf rounds percentages so that an update can always progress', async (t) => {
  for (const [replicas, surge, unavailable, expected] of [
    [10, '25%', '25%', { replicas: 10, maxSurge: 3, maxUnavailable: 2 }],
    [1, '25%', '25%', { replicas: 1, maxSurge: 1, maxUnavailable: 0 }],
    [3, 0, '10%', { replicas: 3, maxSurge: 0, maxUnavailable: 1 }],
    [2, 0, 5, { replicas: 2, maxSurge: 0, maxUnavailable: 2 }],
    [0, '25%', '25%', { replicas: 0, maxSurge: 0, maxUnavailable: 0 }],
  ] as const)
    t.same(limitsOf(replicas, surge, unavailable), expected, `${replicas} ${surge} ${unavailable}`);
});

t.test('planRollingUpdate plans one step of an update', async (t) => {
  const limits: Limits = { replicas: 10, maxSurge: 3, maxUnavailable: 2 };
  for (const [name, next, old, expected] of [
    ['the first pods are added, and old ones make room', set('n', 0), [set('o', 10)], { n: 3, o: 8 }],
    ['new pods are still starting', set('n', 5, 0), [set('o', 8)], { n: 5, o: 8 }],
    ['new pods are available', set('n', 5), [set('o', 8)], { n: 5, o: 3 }],
    [
      'old pods that are not available go first',
      set('n', 0),
      [set('a', 5), set('b', 5, 1)],
      { n: 3, a: 5, b: 3 },
    ],
    ['the status is older than `replicas`', set('n', 3), [set('o', 8, 10)], { n: 5, o: 5 }],
    ['the update is complete', set('n', 10), [set('o', 0)], { n: 10, o: 0 }],
    ['the new ReplicaSet is too large', set('n', 12), [], { n: 10 }],
  ] as const)
    t.same(sorted(planRollingUpdate(limits, next, old)), expected, name);
});

t.test('planRollingUpdate keeps both limits until the update is complete', async (t) => {
  for (const replicas of [1, 2, 3, 7, 20])
    for (const [surge, unavailable] of [
      [1, 0],
      [0, 1],
      ['25%', '25%'],
      [3, 2],
      ['100%', 0],
    ] as const) {
      const limits = limitsOf(replicas, surge, unavailable);
      let next = set('n', 0);
      let old = set('o', replicas);
      let steps = 0;
      for (; steps < 200 && (next.available < replicas || old.replicas > 0); steps += 1) {
        const sizes = planRollingUpdate(limits, next, [old]);
        const [newSize, oldSize] = [sizes.get('n') as number, sizes.get('o') as number];
        const ready = next.available + oldSize;
        // The status of the old ReplicaSet is one step late; one new pod becomes available at a time.
        old = { ...old, replicas: oldSize, available: old.replicas };
        next = { ...next, replicas: newSize, available: Math.min(newSize, next.available + 1) };
        if (newSize + oldSize > replicas + limits.maxSurge || ready < replicas - limits.maxUnavailable)
          t.fail(`${replicas} ${surge} ${unavailable}: ${newSize} new, ${oldSize} old, ${ready} ready`);
      }
      t.ok(steps < 200, `${replicas} pods, surge ${surge}, unavailable ${unavailable}: ${steps} steps`);
    }
});

t.test('planRecreation waits until all old pods have ended', async (t) => {
  const limits: Limits = { replicas: 3, maxSurge: 0, maxUnavailable: 0 };
  t.same(sorted(planRecreation(limits, set('n', 0), [set('o', 3)], true)), { n: 0, o: 0 });
  t.same(sorted(planRecreation(limits, set('n', 0), [set('o', 0)], true)), { n: 0, o: 0 });
  t.same(sorted(planRecreation(limits, set('n', 0), [set('o', 0)], false)), { n: 3, o: 0 });
});

t.test('planScaling keeps the proportions between the ReplicaSets', async (t) => {
  const limits: Limits = { replicas: 20, maxSurge: 4, maxUnavailable: 2 };
  for (const [name, next, old, expected] of [
    ['only the new ReplicaSet has pods', set('n', 10), [set('o', 0)], { n: 20 }],
    ['the new ReplicaSet does not exist yet', null, [set('a', 0), set('b', 10)], { b: 20 }],
    ['the update is in progress', set('n', 4, 1, 12), [set('o', 8, 8, 12)], { n: 8, o: 16 }],
    ['the new ReplicaSet has all pods already', set('n', 20), [set('o', 3)], { o: 0 }],
  ] as const)
    t.same(sorted(planScaling(limits, next, old, true)), expected, name);
  const down: Limits = { replicas: 5, maxSurge: 1, maxUnavailable: 1 };
  const sizes = planScaling(down, set('n', 4, 1, 12), [set('o', 8, 8, 12)], true);
  t.same(sorted(sizes), { n: 2, o: 4 });
  const none: Limits = { replicas: 0, maxSurge: 0, maxUnavailable: 0 };
  t.same(sorted(planScaling(none, set('n', 4, 1, 12), [set('o', 8, 8, 12)], true)), { n: 0, o: 0 });
});
