/** Lets the helper format a loop device that stands in for a DRBD device. It needs root. */
import { execFileSync, spawnSync } from 'node:child_process';
import { statSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { cannotChangeOwners } from './testing/namespaces.ts';
import { startHelper } from './testing/start-helper.ts';

const mebibyte = 2 ** 20;
const skip =
  cannotChangeOwners || (spawnSync('losetup', ['--find']).status !== 0 && 'there is no loop device');

for (const [mebibytes, journal] of [
  [32, 4],
  [2047, 32],
  [20_480, 32],
] as const) {
  t.test(`a new volume of ${mebibytes} MiB has a written journal of ${journal} MiB`, { skip }, async (t) => {
    const { pods, ask, shell } = await startHelper(t);
    const file = path.join(pods, 'copy');
    writeFileSync(file, '');
    truncateSync(file, mebibytes * mebibyte);
    const device = execFileSync('losetup', ['--find', '--show', file], { encoding: 'utf8' }).trim();
    t.teardown(() => void execFileSync('losetup', ['--detach', device]));
    // Only the helper's namespace sees this /dev.
    await shell(`mkdir volume dev; mount -t tmpfs dev dev; cp -a /dev/null /dev/urandom dev
      cp -a ${device} dev/drbd0; mount --bind dev /dev`);
    const request = {
      path: `${pods}/volume`,
      minor: 0,
      ifDataMissing: 'create',
      formatIfBlank: true,
    } as const;
    await ask({ operation: 'mountReplica', ...request });
    await shell('echo soup >volume/data/menu; umount volume');

    t.match(await shell('/usr/sbin/dumpe2fs -h copy'), new RegExp(`journal blocks: +${journal * 256}\\n`));
    const written = (statSync(file).blocks * 512) / mebibyte;
    t.ok(written >= journal && written < journal + 8, `${written} MiB are written`);
    const check = await ask({ operation: 'checkReplica', minor: 0, repair: false });
    t.match(check.text, /^0\n/, 'e2fsck finds nothing');
    await ask({ operation: 'mountReplica', ...request });
    t.equal(await shell('cat volume/data/menu; umount volume'), 'soup', 'it is formatted only once');
  });
}
