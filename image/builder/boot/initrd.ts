/**
 * Makes the initrd from shell scripts, busybox, dmsetup and kernel modules. An image with an encrypted data
 * partition gets a further script.
 */
import { lstat, readFile, readlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import { encodeEnvironment } from '../../../runtime/machine/updates/boot-environment.ts';
import { maxTries } from '../../../runtime/machine/updates/boot-state.ts';
import { allFormats } from '../../../runtime/machine/updates/data-formats.ts';
import { otherSlot } from '../../../runtime/machine/updates/device.ts';
import { encodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { type CpioEntry, encodeCpio } from '../../base/formats/cpio/cpio.ts';
import type { BuildContext } from '../context.ts';
import { addLibraries } from '../root/libraries.ts';
import type { KernelModules } from '../root/modules.ts';
import { placeCopy, placeLink, placeText } from '../root/place.ts';
import { listTree } from '../root/select.ts';
import { type InitrdDrivers, placeModules } from './initrd-modules.ts';

const sources = new URL('../root/initrd/', import.meta.url);
/** The script for an encrypted data partition, which the initrd's main script includes. */
const encryptedSource = new URL('../root/encrypted-data/initrd', import.meta.url);

/** The names of busybox commands that the script uses. */
const applets = [
  'sh',
  'chmod',
  'cut',
  'dd',
  'mkdir',
  'mount',
  'od',
  'readlink',
  'rmmod',
  'switch_root',
  'timeout',
  'tr',
  'umount',
  'usleep',
  'watchdog',
  'cat',
  'cmp',
  'mv',
  'reboot',
  'gzip',
  'printf',
  'tail',
];
const driverApplets = ['grep', 'insmod', 'modprobe'];
const encryptedApplets = ['chroot'];
const directories = ['data', 'dev', 'etc', 'proc', 'run', 'sys', 'sysroot', 'usr'];

export interface InitrdOptions
  extends Pick<BuildContext, 'cache' | 'architecture' | 'packageTree' | 'sourceDateEpoch' | 'encryptsData'> {
  readonly modules: KernelModules;
  readonly drivers: InitrdDrivers;
  /** Another first program, with the busybox commands and the further programs that it runs. */
  readonly init?: {
    readonly script: URL;
    readonly applets: readonly string[];
    readonly programs: readonly string[];
  };
}

/** @returns the path of the compressed archive in the cache. */
export async function buildInitrd(options: InitrdOptions): Promise<string> {
  const scripts = {
    init: await readFile(options.init?.script ?? new URL('init', sources), 'utf8'),
    'etc/drivers': await readFile(new URL('drivers', sources), 'utf8'),
  };
  if (options.init === undefined) {
    for (const name of ['boot-disk', 'damaged-slot', 'torn-table'])
      Object.assign(scripts, { [`etc/${name}`]: await readFile(new URL(name, sources), 'utf8') });
    Object.assign(scripts, leaveFiles());
  }
  if (options.encryptsData) {
    Object.assign(scripts, { 'etc/encrypted-data': await readFile(encryptedSource, 'utf8') });
  }
  const programs = [
    ...(options.init?.applets ?? applets),
    ...driverApplets,
    ...(options.encryptsData ? encryptedApplets : []),
  ];
  const key = cacheKey({
    scripts,
    drivers: options.drivers,
    directories,
    programs: [...programs, ...(options.init?.programs ?? [])],
    epoch: options.sourceDateEpoch,
    packages: path.basename(options.packageTree),
    moduleTree: path.basename(options.modules.tree),
  });
  const directory = await cached(options.cache, 'initrd', key, async (output) => {
    await using work = await temporaryDirectory(options.cache, 'composing');
    await composeInitrd(work.directory, scripts, programs, options);
    const archive = encodeCpio(await readEntries(work.directory), options.sourceDateEpoch);
    // The kernel decompresses with a window of at most 8 MiB; level 19 stays within it.
    const params = { [constants.ZSTD_c_compressionLevel]: 19, [constants.ZSTD_c_checksumFlag]: 1 };
    await writeFile(path.join(output, 'initrd'), await promisify(zstdCompress)(archive, { params }));
  });
  return path.join(directory, 'initrd');
}

async function composeInitrd(
  tree: string,
  scripts: Readonly<Record<string, string | Uint8Array>>,
  names: readonly string[],
  options: InitrdOptions,
): Promise<void> {
  const { architecture, packageTree } = options;
  for (const [file, script] of Object.entries(scripts)) await placeText(tree, file, script, 0o755);
  const dynamic = ['usr/sbin/dmsetup', ...(options.init?.programs ?? [])];
  const placeOf = (program: string): string => path.join('usr/bin', path.basename(program));
  for (const program of ['usr/bin/busybox', ...dynamic])
    await placeCopy(tree, placeOf(program), path.join(packageTree, program));
  for (const applet of names) await placeLink(tree, `usr/bin/${applet}`, 'busybox');
  await addLibraries(tree, dynamic.map(placeOf), [packageTree], architecture);
  const loader = architecture.loader.slice(1);
  await placeCopy(tree, path.join('usr', loader), path.join(packageTree, 'usr', loader));
  for (const name of ['lib', 'lib64']) await placeLink(tree, name, `usr/${name}`);
  await placeModules(tree, options.drivers, options.modules);
}

/**
 * Returns the entries of the archive: all files and directories, and the console device that the kernel
 * opens.
 */
async function readEntries(tree: string): Promise<CpioEntry[]> {
  const files = await listTree(tree);
  const parents = new Set(directories);
  for (const file of files) {
    for (let parent = path.dirname(file); parent !== '.'; parent = path.dirname(parent)) parents.add(parent);
  }
  const entries: CpioEntry[] = [...parents].map((name) => ({ kind: 'directory', name }));
  entries.push({ kind: 'character', name: 'dev/console', major: 5, minor: 1 });
  for (const name of files) {
    const file = path.join(tree, name);
    const status = await lstat(file);
    if (status.isSymbolicLink()) entries.push({ kind: 'link', name, target: await readlink(file) });
    else {
      const executable = (status.mode & 0o111) !== 0;
      entries.push({ kind: 'file', name, executable, data: await readFile(file) });
    }
  }
  return entries;
}

/**
 * Returns them by their paths in the initrd. A shell cannot compute the checksums of u-boot's environment.
 */
export function leaveFiles(): Readonly<Record<string, Uint8Array>> {
  const id = 'damaged';
  const files: Record<string, Uint8Array> = {
    formats: Buffer.from(`formats='${allFormats.join(' ')}'\n`),
    'tries.env': encodeEnvironment({ tried: id, count: String(maxTries) }),
  };
  for (const slot of ['a', 'b'] as const) {
    const good = otherSlot(slot);
    files[`slots-${slot}.env`] = encodeEnvironment({ good, trial: slot, id });
    files[`good-${slot}.txt`] = encodeSelection({ good: slot, trial: null });
    files[`config-${slot}.txt`] = encodeSelection({ good, trial: 'failed' });
  }
  return Object.fromEntries(Object.entries(files).map(([name, bytes]) => [`etc/leave/${name}`, bytes]));
}
