/**
 * Flashes real block devices: loop devices with partitions, mounts, and a backing file that runs out of
 * space.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { builderCommand } from '../../../runtime/testing/commands.ts';
import { runForeign, smallDisk } from '../../builder/disk/testing/small-disk.ts';

const mebibyte = 2 ** 20;
/** The size of the image (54 MiB) plus 128 MiB for a machine's data, and some room. */
const diskBytes = 184 * mebibyte;

/** The reason why loop devices cannot be used here, or null if they can. */
function reasonAgainst(): string | null {
  if (process.getuid?.() !== 0) return 'loop devices need root';
  const found = spawnSync('losetup', ['--find'], { encoding: 'utf8' });
  return found.status === 0
    ? null
    : `losetup finds no device: ${found.error?.message ?? found.stderr.trim()}`;
}

const skip = reasonAgainst() ?? false;

interface LoopDevice extends Disposable {
  readonly device: string;
}

/** Attaches a file as a disk. Declare the result with `using`, which detaches the disk at the end. */
function loopDevice(file: string): LoopDevice {
  const device = runForeign('losetup', '--find', '--show', file).trim();
  return {
    device,
    [Symbol.dispose]: () => {
      spawnSync('partx', ['--delete', device]);
      spawnSync('losetup', ['--detach', device]);
    },
  };
}

const flash = (...words: string[]) => builderCommand.runSync(['flash', ...words]);

/**
 * Mounts a file system. Declare the result with `using`, which unmounts the file system at the end if it is
 * still mounted.
 */
function mount(what: string, where: string, ...options: string[]): Disposable {
  mkdirSync(where, { recursive: true });
  runForeign('mount', ...options, what, where);
  return { [Symbol.dispose]: () => void spawnSync('umount', [where]) };
}

t.test('trivet flash writes a whole disk, but refuses a partition or a mounted disk', { skip }, async (t) => {
  const directory = t.testdir();
  const { raw } = await smallDisk(directory);
  const backing = path.join(directory, 'backing');
  writeFileSync(backing, Buffer.alloc(diskBytes, 0xee));
  using disk = loopDevice(backing);
  const { device } = disk;
  const result = flash(raw, device, '--yes', '--json');
  t.equal(result.code, 0, result.err);
  const report = JSON.parse(result.out);
  t.match(report, { device, isReadFromMedium: true, checkedBy: ['block map'] });
  const image = readFileSync(raw);
  const content = execFileSync('dd', [`if=${device}`, 'bs=1M', 'iflag=direct'], {
    maxBuffer: diskBytes + 1,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  t.ok(
    content.subarray(35 * mebibyte, 38 * mebibyte).equals(image.subarray(35 * mebibyte, 38 * mebibyte)),
    'the root file system is on the disk',
  );
  // Some kernels do not read the partition table by themselves.
  runForeign('partx', '--update', device);
  const partitions = readFileSync('/proc/partitions', 'utf8');
  for (const number of [1, 2, 3, 4, 5]) t.match(partitions, `${path.basename(device)}p${number}\n`);
  t.match(flash(raw, `${device}p1`, '--yes'), {
    code: 1,
    err: `is a partition; an image goes onto a whole disk. Name ${device}.`,
  });

  // The same disk, with an old file system mounted from one of its partitions.
  runForeign('mkfs.ext4', '-q', `${device}p4`);
  const place = path.join(directory, 'mounted');
  using _mounted = mount(`${device}p4`, place);
  const before = readFileSync(backing);
  const refused = flash(raw, device, '--yes', '--force');
  t.match(refused, { code: 1, err: `${device} holds parts of the running system (${place})` });
  t.ok(readFileSync(backing).equals(before), 'the refused disk is unchanged');
  runForeign('umount', place);
  t.equal(flash(raw, device, '--yes').code, 0, 'the disk can be written after umount');
  t.not(spawnSync('mount', [`${device}p4`, place]).status, 0, 'the old file system is overwritten');
});

t.test(
  'trivet flash reports that the kernel refuses a disk that is mounted in another namespace',
  { skip },
  async (t) => {
    const directory = t.testdir({ elsewhere: {} });
    const { raw } = await smallDisk(directory);
    const backing = path.join(directory, 'backing');
    writeFileSync(backing, '');
    truncateSync(backing, diskBytes);
    using disk = loopDevice(backing);
    const { device } = disk;
    runForeign('mkfs.ext4', '-q', device);
    // This mount is in another namespace, so the flasher cannot see it.
    const script = `mount ${device} ${path.join(directory, 'elsewhere')} && echo mounted && read line`;
    const holder = spawn('unshare', ['--mount', 'sh', '-c', script], { stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = new Promise((resolve) => holder.once('close', resolve));
    await new Promise((resolve) => holder.stdout.once('data', resolve));
    t.match(flash(raw, device, '--yes'), {
      code: 1,
      err: `${device} is in use by a program or the kernel`,
    });
    holder.stdin.end('\n');
    await ended;
    t.equal(
      flash(raw, device, '--yes').code,
      0,
      'the disk can be written when the other namespace has ended',
    );
  },
);

t.test('trivet flash reports a device that fails during writing', { skip }, async (t) => {
  const directory = t.testdir();
  const { raw } = await smallDisk(directory);
  // The disk reports 184 MiB but has space for 12. Further writes fail, as on a defective card.
  using _small = mount('tmpfs', path.join(directory, 'small'), '-t', 'tmpfs', '-o', 'size=12m');
  const backing = path.join(directory, 'small/backing');
  writeFileSync(backing, '');
  truncateSync(backing, diskBytes);
  using disk = loopDevice(backing);
  const { device } = disk;
  const noise = path.join(directory, 'noise.raw');
  const image = readFileSync(raw);
  for (let at = 36 * mebibyte; at < 42 * mebibyte; at += 4096) image.writeUInt32LE(at, at);
  image.fill(0xab, 3 * mebibyte, 30 * mebibyte);
  writeFileSync(noise, image);
  const result = flash(noise, device, '--yes');
  t.equal(result.code, 1);
  t.match(
    result.err,
    new RegExp(`trivet: ${device} failed while writing.*\\(EIO\\).*\\n.*is incomplete and does not boot`),
  );
});
