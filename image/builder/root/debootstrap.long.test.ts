/** Compares an image with a real installation of its packages, in which their scripts have run. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { checkout } from '../../base/checkout.ts';
import { openApt } from '../packages/apt.ts';
import { authorityFiles } from '../packages/authorities.ts';
import { readLock } from '../packages/lock.ts';
import { release } from '../packages/mirrors/release.ts';
import { guestAgentNames, guestPackages } from '../recipe/guest-agents.ts';
import type { BuildReport } from '../report.ts';
import type { FileRecord } from '../sbom/provenance.ts';
import { readList } from './list-file.ts';
import { selectPaths } from './select.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);
const skip = process.getuid?.() !== 0 && 'debootstrap needs root';

t.test(
  'each file that a script creates is in the image, or left out with a reason',
  { skip, timeout },
  async (t) => {
    const [out, real] = [path.join(t.testdir(), 'out'), path.join(t.testdirName, 'real')];
    const run = (program: string, ...words: string[]) =>
      execFileSync(program, words, { cwd: checkout, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 26 });
    const { files }: BuildReport = JSON.parse(
      run(
        process.execPath,
        'image/main.ts',
        'build',
        'recipes/cloud-x86_64.yaml',
        '--out',
        out,
        '--json',
        '--development',
      ),
    );
    const records: FileRecord[] = JSON.parse(readFileSync(path.join(out, files.files), 'utf8'));
    // The image takes single programs from these, and none of the dependencies that debootstrap would add.
    const partial = ['grub-pc-bin', 'grub-common', ...guestPackages(guestAgentNames)];
    // The builder makes initrd and module index itself. The kernel's name can also be unknown without
    // security updates.
    const names = (await readLock(path.join(out, files.lock))).base
      .map(({ name }) => name)
      .filter((name) => !/^linux-|initramfs|dracut/.test(name) && !partial.includes(name));
    const { mirrors } = await openApt(openCache(), 'amd64');
    run(
      'unshare',
      '--mount',
      'debootstrap',
      '--variant=minbase',
      `--include=${names}`,
      release,
      real,
      (await mirrors.find('debian')).url,
    );

    const unpacked = globSync(`${real}/var/lib/dpkg/info/*.list`).flatMap((list) =>
      readFileSync(list, 'utf8').split('\n'),
    );
    const known = new Set([...unpacked, ...records.map((record) => record.path)]);
    const missing = run('find', real, '-type', 'f,l', '-printf', '%P\n')
      .trim()
      .split('\n')
      .filter((file) => !known.has(`/${file}`));
    const settled = selectPaths(
      missing,
      await readList(new URL('left-out.txt', import.meta.url)),
      architectureOf('x86_64'),
      'left-out.txt',
    );
    t.strictSame(
      missing.filter((file) => !settled.includes(file)),
      [],
    );
    t.ok(known.has(`/${authorityFiles.bundle}`));
  },
);
