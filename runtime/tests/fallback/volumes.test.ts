/**
 * Runs the code of version 0.3.0, from the clone's history, on the same directories and disk files as today's
 * code. Only the helper and mounting are simulated.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { realClock } from '../../base/clock.ts';
import { createLog } from '../../base/logging/log.ts';
import { Replicas } from '../../components/storage/node/replicas.ts';
import { sampleRecord } from '../../components/storage/testing/samples.ts';
import { newVolume } from '../../components/storage/volume-object.ts';
import { allVolumes } from '../../components/volumes/disks/disk-node.ts';
import { bringBack, listStored } from '../../components/volumes/disks/requests.ts';
import { finish, openSite } from '../../components/volumes/testing/open-site.ts';
import { askPlainHelper as ask } from '../../kubernetes/node/testing/plain-helper.ts';
import { listTrash } from '../../kubernetes/node/volumes/trash.ts';
import { readContent } from '../../machine/disks/disk-content.ts';
import { thisHost } from '../../machine/disks/disk-host.ts';
import { diskPaths } from '../../machine/disks/disk-paths.ts';
import { setUpDisks } from '../../machine/disks/set-up-disks.ts';
import { foundDisk } from '../../machine/installer/testing/found-disk.ts';

t.setTimeout(120_000);
const commit = '4475c1f';
const cwd = path.resolve(import.meta.dirname, '../../..');
const withHistory = {
  skip: spawnSync('git', ['cat-file', '-e', commit], { cwd }).status !== 0 && `the clone lacks ${commit}`,
};
mkdirSync(path.join(cwd, 'out'), { recursive: true });
const old = mkdtempSync(path.join(cwd, 'out/released-'));
t.teardown(() => rmSync(old, { recursive: true }));
if (!withHistory.skip) {
  execFileSync('sh', ['-c', `git archive ${commit} runtime package.json | tar -xC "$0"`, old], { cwd });
  const generated = 'runtime/kubernetes/api/schemas/generated';
  if (!existsSync(path.join(old, generated)))
    symlinkSync(path.join(cwd, generated), path.join(old, generated));
}
const released = (file: string) => import(path.join(old, 'runtime', file));

/** A copy that version 0.3.0 has made, on a node whose API has no volumes. */
async function stageCopy(t: Test) {
  const pods = t.testdir();
  const { CopyFolder } = await released('components/storage/node/copy-folder.ts');
  const [folder, record] = [new CopyFolder(pods, 'v', ask), sampleRecord()];
  folder.begin();
  await folder.save({ id: 1, origin: record.origin, title: 'a/data', record });
  let saved: object | null = null;
  const client = { find: async () => saved, create: async (_: unknown, object: object) => (saved = object) };
  const records = { known: () => null, read: async () => null };
  const parts = { name: 'a', clusterId: 'cluster', ask, records, clock: realClock, log: createLog(() => {}) };
  /** @param policy that of a volume whose deletion the node sees */
  const tidy = async (Version: typeof Replicas, policy?: string, directory = pods) => {
    const volume = newVolume('v', { persistentVolumeReclaimPolicy: policy }, record);
    const gone = { ...volume, metadata: { ...volume.metadata, uid: 'uid', deletionTimestamp: 'now' } };
    const listen = (listener: (change: object) => void) => policy && listener({ old: gone, next: null });
    const informer = { hasSynced: () => true, lister: { all: () => [] }, listen };
    const node = { ...parts, directories: { pods: directory, kubelet: directory, run: directory } };
    const replicas = new Version(node as never, informer as never, client as never);
    // This computer has no DRBD.
    for (const { actor } of replicas.all()) actor.takeDown = async () => {};
    await replicas.tidy();
    return `${readdirSync(`${pods}/replicas`).length} kept, ${listTrash(pods).length} in the trash`;
  };
  return { pods, tidy, Earlier: (await released('components/storage/node/replicas.ts')).Replicas };
}

t.test('0.3.0 by itself erases a copy that the API lacks', withHistory, async (t) => {
  const { tidy, Earlier } = await stageCopy(t);
  t.equal(await tidy(Earlier), '0 kept, 0 in the trash');
});

for (const policy of [undefined, 'Retain'])
  t.test(
    `both versions keep the copy of a volume that is ${policy ? 'retained' : 'missing'}`,
    withHistory,
    async (t) => {
      const { tidy, Earlier } = await stageCopy(t);
      t.equal(await tidy(Replicas, policy), '1 kept, 0 in the trash');
      t.equal(await tidy(Earlier), '1 kept, 0 in the trash');
    },
  );

t.test(
  'a node that was offline finds the deletion, and 0.3.0 leaves its trash alone',
  withHistory,
  async (t) => {
    const { pods, tidy, Earlier } = await stageCopy(t);
    await tidy(Replicas, 'Delete', `${pods}/other-node`);
    t.equal(await tidy(Replicas), '0 kept, 1 in the trash');
    t.equal(await tidy(Earlier), '0 kept, 1 in the trash');
  },
);

t.test(
  'a directory of 0.3.0 is found and brought back, and 0.3.0 serves it again',
  withHistory,
  async (t) => {
    const podsDirectory = t.testdir({
      disks: {
        ssd: { 'trivet-disk': '' },
        'disks.json': JSON.stringify([
          { name: 'ssd', use: ['volumes'], uuid: '1', isFormatted: true, problem: '' },
        ]),
      },
    });
    const { provideLocalDirectory } = await released('kubernetes/node/volumes/local-directory.ts');
    const { keepLocalVolume } = await released('kubernetes/node/volumes/keep-local-volumes.ts');
    const site = await openSite(t);
    const options = { podsDirectory, ask, api: site.client, volumes: site.client, nodeName: 'a' };
    writeFileSync(`${await provideLocalDirectory(options, { metadata: { name: 'v' } })}/sales`, '');
    const node = await site.addNode('a', podsDirectory);
    const request = { id: (await listStored(node)).stored[0]!.id, claim: null, confirm: null };
    await t.rejects(bringBack(node, request), /name one with --as/);
    await finish(bringBack(node, { ...request, claim: { namespace: 'a', name: 'data' } }));
    await site.look();
    const [volume] = (await site.client.list(allVolumes)).items;
    await keepLocalVolume(options, volume);
    t.strictSame(readdirSync(await provideLocalDirectory(options, volume)), ['sales']);
  },
);

t.test(
  'a disk of 0.3.0 opens, also with a new card, and 0.3.0 then does not format it',
  withHistory,
  async (t) => {
    const root = t.testdir({
      disk: 'x',
      request: '[{"name":"a","use":["volumes"],"kind":"ssd","ifNotEmpty":"erase"}]',
    });
    const device = { file: `${root}/disk`, sizeBytes: 2 ** 26 };
    truncateSync(device.file, device.sizeBytes);
    const earlier = (await released('machine/disks/set-up-disks.ts')).setUpDisks;
    const boot = async (setUp: typeof setUpDisks) => {
      const steps: string[] = [];
      rmSync(`${root}/mounted`, { force: true });
      rmSync(`${root}/pods/disks/a`, { force: true, recursive: true });
      await setUp({
        paths: Object.fromEntries(
          Object.keys(diskPaths).map((name) => [name, `${root}/${name}`]),
        ) as typeof diskPaths,
        listDisks: () => [foundDisk({ ...device, content: readContent(device) })],
        run: (program, ...words) => {
          if (program.startsWith('m')) steps.push(program);
          return /^(mkfs|e2fsck)/.test(program)
            ? thisHost.run(`/usr/sbin/${program}`, ...words)
            : { code: 0, output: '' };
        },
        pauseOneSecond: async () => {},
        tell: () => {},
      });
      return steps.join();
    };
    t.equal(await boot(earlier), 'mkfs.ext4,mount');
    t.equal(await boot(setUpDisks), 'mount');
    rmSync(`${root}/pods`, { recursive: true });
    t.equal(await boot(setUpDisks), 'mount');
    t.equal(await boot(earlier), 'mount');
  },
);
