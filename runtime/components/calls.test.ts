/** Keeps the calls between nodes compatible. Never change a message that the previous release sends. */
import t from 'tap';
import * as z from 'zod';
import { leaderCalls } from './backup/addon/calls.ts';
import { backupCalls } from './backup/calls.ts';
import { contactCalls } from './contacts/calls.ts';
import { deletedPodCalls } from './deleted-pods/calls.ts';
import { deviceCalls } from './devices/calls.ts';
import { pollCalls } from './fleet/requests/calls.ts';
import { imageCalls } from './images/calls.ts';
import { sharingCalls } from './images/system/calls.ts';
import { powerCalls } from './power/calls.ts';
import { openingCalls } from './remote-access/calls.ts';
import { rolloutCalls } from './rollout/calls.ts';
import { type byteStream, CallTable } from './runner/call-table.ts';
import { peerWith } from './runner/testing/peer.ts';
import { slotCalls } from './slots/calls.ts';
import { storageCalls } from './storage/calls.ts';
import { diskCalls, offerCalls } from './volumes/disks/calls.ts';

type Exchange = readonly [name: string, params: object, result: unknown];

const tables = [
  contactCalls,
  deletedPodCalls,
  deviceCalls,
  leaderCalls,
  backupCalls,
  pollCalls,
  imageCalls,
  sharingCalls,
  rolloutCalls,
  slotCalls,
  storageCalls,
  diskCalls,
  offerCalls,
  openingCalls,
  powerCalls,
];
const rows = tables.flatMap((table) =>
  Object.entries<{ params?: z.ZodType; result: z.ZodType | typeof byteStream }>(table.rows),
);

const hash = 'ab'.repeat(32);
const digest = `sha256:${hash}`;
const blobs = [{ digest, size: 0 }];
const parts = { manifests: [digest], blobs, platforms: ['linux/arm64'] };
const names = { namespace: 'shop', name: 'data.1' };
const claim = { metadata: { ...names, uid: 'u' }, spec: { volumeName: 'pvc-u' } };
const address = 'n1:relay/1';
const repository = {
  address,
  folder: '0',
  password: '',
  accessKeyId: '',
  secretAccessKey: '',
  region: '',
  ca: '',
};
const snapshot = { folder: '', snapshot: hash, bytes: 0 };
const source = {
  ...claim.metadata,
  ...snapshot,
  labels: {},
  storageClassName: '',
  accessModes: ['ReadWriteOnce'],
  size: '1Gi',
  consistency: 'torn',
  frozenSeconds: 0.25,
  directory: 'shop.data.1',
};
const manifest = { volumes: [source], images: [], leftOut: [], problems: [] };
const images = [{ ...snapshot, names: ['x.test/a:1'] }];
const leftOut = [{ ...claim.metadata, kind: 'failed', reason: 'n2 is offline.' }];
const order = { id: '1', ...names, source, address, mustStopPods: false, problem: '' };
const file = (action: string, more = {}) => ({
  root: '/disk',
  request: { action, name: '0/config', ...more },
});

const since030: readonly Exchange[] = [
  ['backup.files', file('write', { offset: 0, data: '', isLast: true }), {}],
  ['backup.files', file('read', { offset: 0, length: 1 }), { size: 1, data: 'AA==' }],
  ['backup.files', file('list'), { files: [{ name: hash, size: 1 }] }],
  ['backup.files', file('remove'), {}],
  ['backup.images', repository, { problems: ['an image is missing'] }],
  ['backup.images', repository, { problems: [], images }],
  ['backup.fill', order, null],
  ['backups.leads', {}, false],
  ['backups.run', {}, { id: 'abababab', manifest: { ...manifest, images, leftOut } }],
  ['backups.check', {}, {}],
  ['backups.delete', { id: 'ab' }, {}],
  ['backups.takeOver', {}, {}],
  ['images.find', { digests: [] }, []],
  ['images.find', { digests: [digest], host: 'x.test:5000' }, [digest]],
  ['images.read', { digest, offset: 1 }, null],
  ['images.verify', { digest }, null],
  ['images.claim', { pull: 'p', keys: [] }, true],
  ['images.keep', { blobs }, null],
  ['images.keepSpare', { blobs }, null],
  ['images.describe', { id: digest }, null],
  ['images.describe', { id: digest }, parts],
  ['images.complete', {}, ['x.test/a:1']],
];

const item = {
  ...names,
  oldVolume: 'v',
  storageClass: '',
  size: '1Gi',
  hasLimit: false,
  node: 'n1',
  disk: null,
  source,
};
const replacement = {
  id: '1',
  kind: 'move',
  clusterId: 'c',
  address,
  items: [item],
  step: 'copy',
  stopped: [],
  problem: '',
};
const image = { name: 'x.test/a:1', id: digest };
const block = { part: 'verity', index: 0 };
const stored = {
  id: '1',
  node: 'n1',
  disk: null,
  volume: '',
  claim: '',
  isReplicated: false,
  isReplaced: false,
  bytes: null,
  trash: { date: '', minutesLeft: 0 },
};
const facts = {
  name: 'v',
  claim: names,
  storageClass: '',
  capacity: '',
  accessModes: [],
  mountOptions: [],
  reclaimPolicy: 'Retain',
  hasSizeLimit: false,
  mayBeBlank: false,
};

const since040: readonly Exchange[] = [
  ['backup.save', { repository, claims: [claim], hookSeconds: -0.5 }, { ...manifest, hookSeconds: -0.5 }],
  ['backup.fill', { ...order, overwrites: 'verified' }, null],
  ['replace.disks', {}, [{ disk: 'data', bytes: -1, isUsual: true }]],
  ['replace.volume', claim, { bytes: 0, files: 0, disk: 'data', freeBytes: -1 }],
  ['replace.copy', { replacement, index: 0 }, source],
  ['handover.askDatabase', { claim, question: 'schema' }, 'digest'],
  ['handover.finish', claim, null],
  ['handover.fingerprint', claim, 'one/boot/pvc-1/0123456789abcdef'],
  ['replace.fill', { replacement, index: 0 }, null],
  ['backup.ping', {}, { replacesVolumes: true, copiesClaims: true, isOnTrial: false }],
  [
    'replace.read',
    { replacement: { ...replacement, kind: 'snapshot', step: 'read' }, claims: [claim] },
    [source],
  ],
  ['images.inventory', { names: [], isAllWanted: true }, null],
  [
    'images.inventory',
    { names: [image.name], isAllWanted: false },
    { platform: 'linux/arm64', images: [{ ...image, place: 'other', version: '' }] },
  ],
  ['images.pack', image, { name: image.name, ...parts, system: { id: digest, version: '1' } }],
  ['fleet.polled', { request: null }, 0],
  ['updates.source', {}, ''],
  ['slots.read', { rootHash: hash, blocks: [block] }, {}],
  ['slots.read', { rootHash: hash, blocks: [block] }, { blocks: [{ ...block, base64: 'AA==' }] }],
  ['replicas.checksums', { volume: 'v', first: 0, count: 1 }, { checksums: 'c71c0011' }],
  ['volumes.look', {}, { isLocked: false }],
  ['volumes.has', { name: 'v', copy: null }, true],
  ['volumes.stored', {}, [stored]],
  ['volumes.revive', { id: '1' }, facts],
  ['volumes.erase', { ids: ['1'], record: 'a command' }, null],
  ['volumes.mayOffer', {}, true],
];
const ofDeletedPods: readonly Exchange[] = [
  ['contacts.record', {}, null],
  [
    'contacts.read',
    { uid: 'a', startTime: '', addresses: ['10.42.1.2'], isProbed: true },
    { wasCalled: false, called: [] },
  ],
  ['devices.list', {}, [{ title: '', files: [], selector: {}, names: [] }]],
  ['deletedPods.list', {}, [{ number: 1, ...names, deletedAt: 0, containers: ['main'] }]],
  [
    'deletedPods.read',
    { number: 1, ...names, lines: 0, previous: false },
    [{ container: 'main', restarts: 0, text: '' }],
  ],
];
const opening = { serial: 1, operator: 'ada', millisecondsLeft: 0 };
const ofRemoteAccess: readonly Exchange[] = [['remote-access.compare', opening, opening]];
const ofPower: readonly Exchange[] = [['power.stopPods', {}, {}]];
const exchanges = [...ofPower, ...since030, ...since040, ...ofDeletedPods, ...ofRemoteAccess];

/** Returns the request as the handler gets it, and the answer as the caller gets it. */
async function exchange([name, params, result]: Exchange) {
  const row = new Map(rows).get(name)!;
  const table = new CallTable({
    call: { ...row, result: row.result instanceof z.ZodType ? row.result : z.null() },
  });
  let request: unknown;
  const calls = table.serve({
    call: async (given) => {
      request = given;
      return result;
    },
  });
  const answer = await table.send(
    peerWith(calls),
    'n1',
    'call',
    params as never,
    new AbortController().signal,
  );
  return { request, answer };
}

function withLaterFields<Value>(value: Value): Value {
  return JSON.parse(JSON.stringify(value), (_key, part) =>
    part?.constructor === Object ? { ...part, later: 'field' } : part,
  );
}

t.test('each call has a unique name, and an example', async (t) => {
  t.strictSame(rows.map(([name]) => name).sort(), [...new Set(exchanges.map(([name]) => name))].sort());
});

t.test('the requests and answers of all versions arrive unchanged', async (t) => {
  for (const one of exchanges) t.strictSame(await exchange(one), { request: one[1], answer: one[2] }, one[0]);
});

t.test('the fields of later versions are accepted, and answers keep them', async (t) => {
  for (const one of exchanges.map(withLaterFields))
    t.strictSame((await exchange(one)).answer, one[2], one[0]);
});

t.test('a malformed job or manifest is refused', async (t) => {
  await t.rejects(
    exchange(['backup.save', { repository, claims: [null] }, manifest]),
    /claims.0: is not a PVC/,
  );
  await t.rejects(
    exchange(['backup.fill', { ...order, source: { ...source, directory: '..' } }, null]),
    /source.directory/,
  );
  await t.rejects(
    exchange(['backup.save', { repository, claims: [claim], hookSeconds: 0 }, {}]),
    /result.volumes/,
  );
});
