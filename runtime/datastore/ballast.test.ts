import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { dropBallast, takeBallast } from './ballast.ts';
import { openSoloStore } from './testing/solo-store.ts';

t.test('takeBallast creates a file of 1 MiB, and dropBallast returns whether it existed', async (t) => {
  const directory = t.testdir();
  t.equal(dropBallast(directory), false);
  takeBallast(directory);
  takeBallast(directory);
  t.equal(statSync(path.join(directory, 'ballast')).size, 1024 * 1024);
  t.equal(dropBallast(directory), true);
  t.equal(dropBallast(directory), false);
});

/** Mounts a small file system. Returns null if this process lacks the permission to mount. */
function mountSmall(): string | null {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-full-'));
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64m,nr_inodes=200', 'tmpfs', directory]);
  if (status === 0) return directory;
  rmdirSync(directory);
  return null;
}

t.test(
  'a store opens on a full disk, serves reads, accepts deletions, and refuses writes that need space',
  async (t) => {
    // Do not use tap's own directory: it is emptied while the file system is still mounted.
    const directory = mountSmall();
    if (directory === null) return void t.pass('a full disk', { skip: 'no file system can be mounted here' });
    t.teardown(() => {
      execFileSync('umount', ['-l', directory]);
      rmdirSync(directory);
    });
    const data = path.join(directory, 'data');
    const first = await openSoloStore(t as Test, data);
    const key = Buffer.from('k');
    await first.store.transact({ success: [{ operation: 'put', key, value: Buffer.from('v') }] });
    await first.close();
    fill(path.join(directory, 'rest'));
    t.ok(existsSync(path.join(data, 'snapshots/ballast')));
    const { store } = await openSoloStore(t as Test, data, { again: true });
    t.equal((await store.range({ key })).items.length, 1);
    const larger = { operation: 'put', key, value: Buffer.alloc(100_000) } as const;
    await t.rejects(store.transact({ success: [larger] }), {
      message: /disk is (nearly )?full|space limit of the datastore is reached/,
    });
    await store.transact({ success: [{ operation: 'delete', key }] });
    t.equal((await store.range({ key })).items.length, 0, 'deletions are accepted');
  },
);

function fill(file: string): void {
  const piece = new Uint8Array(4096);
  try {
    for (;;) writeFileSync(file, piece, { flag: 'a' });
  } catch {
    // The file system is full.
  }
}

t.test('a store keeps writing on a disk without free inodes', async (t) => {
  const directory = mountSmall();
  if (directory === null) return void t.pass('a full disk', { skip: 'no file system can be mounted here' });
  t.teardown(() => {
    execFileSync('umount', ['-l', directory]);
    rmdirSync(directory);
  });
  const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
  let files = 0;
  const put = { operation: 'put', key: Buffer.from('k'), value: Buffer.alloc(900_000) } as const;
  for (let round = 0; round < 8; round += 1) {
    t.throws(() => {
      for (; ; files += 1) writeFileSync(path.join(directory, String(files)), '');
    }, /ENOSPC/);
    await t.resolves(store.transact({ success: [put] }));
  }
});
