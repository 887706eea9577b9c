import { mkdirSync } from 'node:fs';
import t from 'tap';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { StatsSources } from '../../kubernetes/node/stats/pod-records.ts';
import { openTestSite } from '../testing/test-site.ts';
import { fillingFinder } from './filling-volumes.ts';
import { roomOf } from './volume-room.ts';

const mebibyte = 2 ** 20;

t.test('roomOf gives the room of the disk if that is smaller than the size leaves', async (t) => {
  const room = (
    usedBytes: number,
    availableBytes: number,
    capacityBytes: number,
    sizeBytes: number,
    isUnlimited = false,
  ) => Object.values(roomOf({ usedBytes, availableBytes, capacityBytes }, { sizeBytes, isUnlimited }));
  t.same(room(1, 55, 250, 1024), [1, 55, 0.78, true], 'a large PVC on a small disk');
  t.same(room(18, 55, 250, 20), [18, 2, 0.9, false], 'a PVC without a quota');
  t.same(room(30, 55, 250, 20, true), [30, 55, 0.78, true], 'a local Compose volume');
  t.same(room(81, 9, 95, 100, true), [81, 9, 0.9, false], 'a replicated Compose volume');
  t.same(room(81, 9, 95, 100), [81, 9, 0.9, false], 'a file system of its own');
  t.has(roomOf({ usedBytes: 10, availableBytes: 5, capacityBytes: 100 }, { sizeBytes: 100 }), {
    freeBytes: 5,
    isOfDisk: true,
  });
});

t.test('a PVC is a problem before it is full, and a large or unlimited one is never counted', async (t) => {
  const site = await openTestSite(t);
  const pods = site.directory;
  const sizes = { small: '20Mi', unlimited: '20Mi', large: '1000Ti' };
  for (const [name, storage] of Object.entries(sizes))
    await site.client.create(resources.persistentVolumeClaims, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        namespace: 'shop',
        name,
        annotations: { 'trivet.local/enforce-size': String(name !== 'unlimited') },
      },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
    });
  const names = Object.keys(sizes);
  const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  for (const name of names) mkdirSync(`${pods}/${name}`);
  const counted = new Set<string>();
  const find = (usedMebibytes: number) =>
    fillingFinder(
      site.store,
      site.clock,
    )({
      records: { running: () => [{ pod: { metadata: { namespace: 'shop' }, spec: { volumes } } }] },
      volumesOf: () => new Map(names.map((name) => [name, { kind: 'path', path: `${pods}/${name}` }])),
      directories: { pods },
      ask: async ({ path }: { path: string }) => counted.add(path) && { bytes: usedMebibytes * mebibyte },
    } as unknown as StatsSources);
  t.same(await find(10), []);
  t.match(await find(18), [
    { code: 'VolumeFilling', severity: 'warning', title: 'The PVC shop/small is 90% full.' },
  ]);
  t.match(await find(20), [{ severity: 'critical' }]);
  t.same([...counted], [`${pods}/small`]);
});
