import t from 'tap';
import {
  indexSchema,
  storedIndex,
  type VersionEntry,
} from '../../../runtime/machine/updates/source/channel-index.ts';
import {
  changeIndex,
  emptyIndex,
  newestVersions,
  nextNumber,
  noIndexOptions,
  shareOf,
} from './change-index.ts';

const now = new Date('2026-12-24T12:00:00Z');
const entry = (version: string, share = 1, name = 'kitchen'): VersionEntry => {
  const sha256 = 'a'.repeat(64);
  const file = { path: `files/${sha256}.update`, sizeBytes: 1, sha256 };
  return { name, version, architecture: 'x86_64', target: 'cloud', file, share, patches: [] };
};
const versionsOf = ({ versions }: { versions: readonly VersionEntry[] }): string[] =>
  versions.map(({ version }) => version);

t.test('nextNumber returns a higher number for each index, even after an index was lost', async (t) => {
  t.equal(nextNumber(0, now), 2026122401);
  t.equal(nextNumber(2026122401, now), 2026122402);
  t.equal(nextNumber(2026122499, now), 2026122500);
  t.equal(nextNumber(2026122402, new Date('2026-12-25T00:00:00Z')), 2026122501);
  t.equal(nextNumber(2027010101, now), 2027010102, 'the number also grows after the clock was set back');
});

t.test('changeIndex keeps the versions and settings that a change does not name', async (t) => {
  const first = changeIndex(
    emptyIndex('stable'),
    [entry('1.0', 0.1)],
    { ...noIndexOptions, paused: true },
    now,
  );
  const second = changeIndex(first, [entry('1.1')], noIndexOptions, now);
  t.has(second, {
    paused: true,
    versions: [
      { version: '1.0', share: 0.1 },
      { version: '1.1', share: 1 },
    ],
  });
  const third = changeIndex(second, [entry('1.0', 0.5)], { ...noIndexOptions, paused: false }, now);
  t.match(third, { paused: false, number: 2026122403 });
  t.same(versionsOf(third), ['1.1', '1.0'], 'a new entry replaces the old entry for the same version');
});

t.test('shareOf returns the share of the newest version of an image, or 1 for a new image', async (t) => {
  const versions = [entry('1.10', 0.2), entry('1.9'), entry('2.0', 0.5, 'bar')];
  t.equal(shareOf({ ...emptyIndex('stable'), versions }, entry('1.11')), 0.2);
  t.equal(shareOf({ ...emptyIndex('stable'), versions }, entry('1.0', 1, 'new')), 1);
});

t.test('newestVersions returns the newest version of each image that is not withdrawn', async (t) => {
  const versions = [entry('1.9'), entry('1.10'), entry('1.11'), entry('2.0', 1, 'bar')];
  t.same(
    versionsOf({ versions: newestVersions({ ...emptyIndex('stable'), versions, withdrawn: ['1.11'] }) }),
    ['2.0', '1.10'],
  );
});

t.test(
  'prune keeps the five newest versions, and the newest version that is released to all clusters',
  async (t) => {
    const prune = (versions: VersionEntry[], withdraw: string[] = []): string[] =>
      versionsOf(
        changeIndex(emptyIndex('stable'), versions, { ...noIndexOptions, withdraw, prune: true }, now),
      );
    const all = ['1.1', '1.2', '1.3', '1.4', '1.5', '1.6', '1.10'];
    t.same(prune(all.map((version) => entry(version))), ['1.3', '1.4', '1.5', '1.6', '1.10']);
    t.same(
      prune(
        all.map((version) => entry(version)),
        ['1.10', '1.3'],
      ),
      ['1.1', '1.2', '1.4', '1.5', '1.6'],
      'withdrawn versions do not count',
    );
    t.same(prune(all.map((version) => entry(version, version === '1.2' ? 1 : 0.1))), all.slice(1));
    t.same(prune([entry('1.0', 1, 'bar'), ...all.map((version) => entry(version))])[0], '1.0');
  },
);

t.test(
  'pruning keeps the last version of each protocol, and later protocols get their own list',
  async (t) => {
    const protocols = [undefined, undefined, 2, 2, 2, 3, 3, 3, 3, 3, 3];
    const entries = protocols.map((protocol, i) => ({ ...entry(`${i}`, i === 4 ? 0.1 : 1), protocol }));
    const index = changeIndex(emptyIndex('stable'), entries, { ...noIndexOptions, prune: true }, now);
    t.strictSame(versionsOf(index), ['1', '3', '4', '6', '7', '8', '9', '10']);
    const stored = storedIndex(index);
    t.same(
      stored.versions.map(({ version }) => version),
      ['1', '3', '4'],
    );
    t.strictSame(versionsOf(indexSchema.parse(stored)), versionsOf(index));
  },
);
