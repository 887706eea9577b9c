import t from 'tap';
import { replicationAnnotation } from '../../../kubernetes/api/objects/replication-annotation.ts';
import { jsonAnswer } from '../../../kubernetes/apiserver/http/plain-answers.ts';
import { replicatedClass } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { BackupContext } from '../site.ts';
import { findTarget } from './find-target.ts';

const usual = {
  peer: 'removed',
  classes: [replicatedClass],
  freeBytes: 1e10,
  offline: '',
  isOnTrial: false,
  self: 'third',
  hasLeader: true,
  eraseFirst: false,
};

/** One copy is on `peer`. `other` describes the second. */
function targetWith(other: object, confirm = 'shop', owner = 'own', change: Partial<typeof usual> = {}) {
  const { peer, classes, freeBytes, offline, isOnTrial, self, hasLeader, eraseFirst } = {
    ...usual,
    ...change,
  };
  const copy = { node: peer, state: 'current', problem: '' };
  const record = {
    phase: 'formatted',
    writer: 'member',
    copies: [copy, { ...copy, node: 'member', ...other }],
  };
  const object = {
    metadata: { name: 'v', uid: 'own', annotations: { [replicationAnnotation]: JSON.stringify(record) } },
    spec: { volumeName: 'v', storageClassName: 'replicated', claimRef: { uid: owner } },
  };
  const members = ['member', 'second', 'third'].map((name) => ({ name, isOnline: name !== offline }));
  const annotations = { 'trivet/storage': '1' };
  const nodes = members.map(({ name }) => ({ metadata: { name, annotations } }));
  const lists: Record<string, unknown> = { nodes, storageclasses: classes };
  const handleAs = async (_user: unknown, { path }: { path: string }) =>
    jsonAnswer(200, {
      result: path.endsWith('ping') ? { isOnTrial } : [{ disk: 'data', bytes: freeBytes, isUsual: true }],
    });
  const site = {
    serving: { obstacle: null },
    signal: new AbortController().signal,
    server: { handleAs },
    config: () => ({ cluster: { name: 'shop' } }),
    nodeName: () => self,
    members: { known: () => (hasLeader ? members : null), isOnline: (name: string) => name !== offline },
    client: {
      find: async () => object,
      list: async ({ resource }: { resource: string }) => ({ items: lists[resource] ?? [] }),
    },
  };
  const facts = { madeAt: 'Monday', bytes: 2e6 };
  return findTarget(
    site as unknown as BackupContext,
    { as: ['default', 'data'], confirm, eraseFirst },
    facts,
    facts as never,
  );
}

t.test('a replicated claim without a usable copy gets a new volume, after a confirmation', async (t) => {
  t.equal((await targetWith({})).isLost, false);
  for (const other of [{ state: 'new' }, { state: 'partial' }, { state: 'outdated' }, { problem: 'gone' }])
    t.equal((await targetWith(other)).isLost, true);
  await t.rejects(targetWith({ state: 'outdated' }, ''), /the backup of Monday \(2.0 MB\).*--confirm shop/);
});

t.test('a restore leaves the volume of another claim alone', async (t) => {
  t.equal((await targetWith({}, 'shop', 'another')).volume, null);
});

const ask = (change: Partial<typeof usual>) => targetWith({}, '', 'own', { peer: 'second', ...change });

t.test('a restore erases files only for lack of room, and only with --erase-first', async (t) => {
  await t.rejects(ask({}), /would go to the trash.*--confirm/);
  await t.rejects(ask({ eraseFirst: true }), /would go to the trash\. Restore into/);
  await t.rejects(
    targetWith({}, 'shop', 'own', { peer: 'second', freeBytes: 0 }),
    /Nothing was changed, .* no other node has room.* add --erase-first/,
  );
  await t.rejects(
    ask({ freeBytes: 0, eraseFirst: true }),
    /erased for good, because no other node has room.*--confirm/,
  );
  await t.rejects(ask({ classes: [] }), /changed, because Trivet makes no volumes of the class/);
  await t.rejects(
    ask({ offline: 'second', freeBytes: 0 }),
    /changed, because second cannot take a replicated copy/,
  );
});

t.test('no new volume is begun while a member is on trial', async (t) => {
  await t.rejects(ask({ isOnTrial: true }), /member is trying a new version/);
  await t.rejects(ask({ offline: 'third' }), /would go to the trash/);
});

t.test('a restore suggests removing a node only if that node is known to be offline', async (t) => {
  await t.rejects(ask({ offline: 'member' }), /trivet remove-node member/);
  await t.rejects(ask({ offline: 'member', self: 'member' }), /from member: try again/);
  await t.rejects(ask({ offline: 'member', hasLeader: false }), /from member: try again/);
});
