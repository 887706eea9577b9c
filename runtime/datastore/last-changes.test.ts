import t from 'tap';
import { LastChanges } from './last-changes.ts';
import type { Change } from './state-machine/model.ts';

const key = new Uint8Array([107]);

function put(modifyRevision: number, value = new Uint8Array([1])): Change {
  return { type: 'put', key, value, createRevision: 1, modifyRevision, version: 1, lease: 0 };
}

/** A cache that has heard the put of revision 5. */
function filled(): LastChanges {
  const cache = new LastChanges();
  cache.hear({ changes: [put(5)], since: 4, through: 5, gap: false });
  return cache;
}

t.test('LastChanges answers only for keys that it has seen, and only if it is new enough', async (t) => {
  const cache = filled();
  cache.hear({ changes: [], since: 5, through: 6, gap: false });
  t.match(cache.read(key, 6), { revision: 6, count: 1, items: [{ modifyRevision: 5 }] });
  t.equal(cache.read(key, 7), null);
  t.equal(cache.read(new Uint8Array([108]), 0), null);
  cache.hear({ changes: [{ ...put(7), type: 'delete' }], since: 6, through: 7, gap: false });
  t.same(cache.read(key, 7), { revision: 7, count: 0, more: false, items: [] });
});

t.test('LastChanges forgets a key if it may have missed a change, or the new value is large', async (t) => {
  for (const live of [
    { changes: [], since: 5, through: 9, gap: true },
    { changes: [], since: 8, through: 9, gap: false },
    { changes: [put(6, new Uint8Array(20_000))], since: 5, through: 6, gap: false },
  ]) {
    const cache = filled();
    cache.hear(live);
    t.equal(cache.read(key, 0), null);
  }
});
