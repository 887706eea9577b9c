import t from 'tap';
import { openExclusiveLease } from './exclusive-lease.ts';
import { openSoloStore } from './testing/solo-store.ts';

t.test('an exclusive lease is held by one candidate at a time', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const [a, b] = ['a', 'b'].map((identity) => openExclusiveLease({ store, name: 'x', identity })) as [
    ReturnType<typeof openExclusiveLease>,
    ReturnType<typeof openExclusiveLease>,
  ];
  t.equal(await a.isHeld(), false);
  const first = await Promise.all([a.hold(), b.hold()]);
  t.same(await Promise.all([a.isHeld(), b.isHeld()]), [true, true]);
  t.same(first.toSorted(), ['held', 'taken']);
  const [holder, other] = first[0] === 'held' ? [a, b] : [b, a];
  const { revision } = await store.range({ key: new Uint8Array([1]) });
  t.equal(await holder.hold(), 'held');
  t.equal(await other.hold(), 'taken');
  t.equal((await store.range({ key: new Uint8Array([1]) })).revision, revision, 'renewing writes nothing');
  await holder.release();
  t.equal(await other.hold(), 'held');
  t.equal(await holder.hold(), 'taken');
});

t.test(
  "another candidate can take an exclusive lease after the holder's lease in the store has ended",
  async (t) => {
    const { store } = await openSoloStore(t, t.testdir());
    const a = openExclusiveLease({ store, name: 'x', identity: 'a' });
    const b = openExclusiveLease({ store, name: 'x', identity: 'b' });
    t.equal(await a.hold(), 'held');
    for (const id of await store.leases()) await store.revokeLease(id);
    t.equal(await b.hold(), 'held');
    t.equal(await a.hold(), 'taken');
  },
);

t.test('a candidate takes over an exclusive lease at once if its holder is known to be gone', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const lost = new Set<string>();
  const isLost = (identity: string): boolean => lost.has(identity);
  const a = openExclusiveLease({ store, name: 'x', identity: 'a', isLost });
  const b = openExclusiveLease({ store, name: 'x', identity: 'b', isLost });
  t.equal(await a.hold(), 'held');
  t.equal(await b.hold(), 'taken');
  lost.add('a');
  t.equal(await b.hold(), 'held');
  t.equal(await a.hold(), 'taken');
});

t.test(
  'a candidate recognizes an exclusive lease that was taken with its identity, for example before a restart',
  async (t) => {
    const { store } = await openSoloStore(t, t.testdir());
    const before = openExclusiveLease({ store, name: 'x', identity: 'a' });
    t.equal(await before.hold(), 'held');
    const after = openExclusiveLease({ store, name: 'x', identity: 'a' });
    t.equal(await after.hold(), 'held');
    await after.release();
    t.equal(await openExclusiveLease({ store, name: 'x', identity: 'b' }).hold(), 'held');
  },
);
