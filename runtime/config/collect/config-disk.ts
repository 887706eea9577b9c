/**
 * Finds and reads a disk with a machine's configuration: a NoCloud disk or an OpenStack config drive, which
 * are recognized by their labels. The content is not trusted: only certain files are read, up to a size
 * limit.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, constants, fstatSync, mkdirSync, openSync, readSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { namesIn } from '../../base/files/optional-files.ts';
import { orNull } from '../../base/or-null.ts';
import { findMisnamed } from '../misnamed.ts';
import type { PlatformData } from './cloud.ts';
import { readOpenStackMetadata } from './clouds/openstack.ts';
import { cleanName, userDataLimitBytes } from './collected.ts';
import { text } from './json-answers.ts';
import { MetadataError } from './metadata-error.ts';

export interface ConfigDisk {
  readonly kind: 'nocloud' | 'config-drive';
  readonly device: string;
}

/** The labels in their order of preference. */
const labels: readonly (readonly [label: string, kind: ConfigDisk['kind']])[] = [
  ['cidata', 'nocloud'],
  ['config-2', 'config-drive'],
];
const mountMilliseconds = 20_000;

const schema = z.object({ 'instance-id': text, 'local-hostname': text });

/**
 * @param labelDirectory udev's links to devices by their labels
 * @returns null if there is no such disk
 */
export function findConfigDisk(labelDirectory: string): ConfigDisk | null {
  const names = namesIn(labelDirectory).toSorted();
  for (const [label, kind] of labels) {
    const name = names.find((candidate) => candidate.toLowerCase() === label);
    if (name !== undefined) return { kind, device: path.join(labelDirectory, name) };
  }
  return null;
}

/**
 * Configuration disks have only these file systems. Other drivers are not tried, because not all of them
 * withstand a malicious disk.
 */
const fileSystems = ['iso9660', 'vfat'];

/** Mounts the disk read-only in `mountPoint` while `use` runs. Throws `MetadataError` if mounting fails. */
export function withMounted<Result>(
  device: string,
  mountPoint: string,
  use: (directory: string) => Result,
  types: readonly string[] = fileSystems,
): Result {
  mkdirSync(mountPoint, { recursive: true, mode: 0o700 });
  const failures: string[] = [];
  for (const type of types) {
    const failure = mount(device, mountPoint, type);
    if (failure !== null) {
      failures.push(failure);
      continue;
    }
    try {
      return use(mountPoint);
    } finally {
      spawnSync('umount', ['--lazy', mountPoint], { timeout: mountMilliseconds });
    }
  }
  throw new MetadataError(`${device} cannot be mounted: ${failures.at(-1)}`, false);
}

/** Returns why the disk could not be mounted; null if it was mounted. */
function mount(device: string, mountPoint: string, type: string): string | null {
  const options = 'ro,nosuid,nodev,noexec';
  const run = spawnSync('mount', ['-t', type, '-o', options, device, mountPoint], {
    encoding: 'utf8',
    timeout: mountMilliseconds,
  });
  return run.status === 0 ? null : (run.error?.message ?? run.stderr.trim());
}

/** Reads the disk that is mounted in `directory`. Throws `MetadataError`. */
export function readConfigDisk(kind: ConfigDisk['kind'], directory: string): PlatformData {
  const read = (name: string): Buffer | null => readFileWithin(directory, name);
  if (kind === 'nocloud') {
    const userData = read('user-data');
    if (userData === null) refuseMisnamed(directory);
    return { ...readNoCloudMetadata(read('meta-data')), userData, tags: null };
  }
  const metadata = read('openstack/latest/meta_data.json');
  if (metadata === null)
    throw new MetadataError('the config drive has no openstack/latest/meta_data.json', false);
  return { ...readOpenStackMetadata(metadata), userData: read('openstack/latest/user_data') };
}

/**
 * Throws `MetadataError` if the disk has the user data under a wrong name. This happens if Windows adds an
 * extension, or if a CD without long file names shortens the name.
 */
function refuseMisnamed(directory: string): void {
  const names = namesIn(directory).toSorted();
  const found = [
    ...findMisnamed('user-data', names, false),
    ...names.filter((name) => /^user_dat\.?$/i.test(name)),
  ];
  if (found.length === 0) return;
  throw new MetadataError(`found ${found.join(', ')} on the disk: rename it to user-data`, false);
}

/**
 * Reads a file of the disk; null if it does not exist. Refuses pipes, files above the limit, and links that
 * lead out of the directory.
 */
function readFileWithin(directory: string, name: string): Buffer | null {
  const refuse = (why: string): MetadataError => new MetadataError(`${name} on the disk ${why}`, false);
  let handle: number;
  try {
    const file = realpathSync(path.join(directory, name));
    if (!file.startsWith(`${realpathSync(directory)}/`)) throw refuse('leads out of the disk');
    handle = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return null;
    throw error instanceof MetadataError ? error : refuse(`cannot be opened: ${(error as Error).message}`);
  }
  try {
    if (!fstatSync(handle).isFile()) throw refuse('is not a file');
    const bytes = Buffer.alloc(userDataLimitBytes + 1);
    let size = 0;
    for (let count = -1; count !== 0 && size < bytes.length; size += count) {
      count = readSync(handle, bytes, size, bytes.length - size, null);
    }
    if (size === bytes.length) throw refuse(`is larger than ${userDataLimitBytes / 1024} KiB`);
    return bytes.subarray(0, size);
  } catch (error) {
    throw error instanceof MetadataError ? error : refuse(`cannot be read: ${(error as Error).message}`);
  } finally {
    closeSync(handle);
  }
}

/**
 * Reads the instance's names from the file `meta-data` of a NoCloud disk. The names are used in messages. The
 * file is YAML, and may have any other fields.
 */
export function readNoCloudMetadata(bytes: Uint8Array | null): Pick<PlatformData, 'instanceId' | 'hostname'> {
  const names = schema.safeParse(readYaml(Buffer.from(bytes ?? []).toString('utf8'))).data;
  return { instanceId: cleanName(names?.['instance-id']), hostname: cleanName(names?.['local-hostname']) };
}

/** Ignores syntax errors. Null if the text has no value, for example because an alias has no anchor. */
function readYaml(text: string): unknown {
  return orNull(() => parseDocument(text, { logLevel: 'silent', uniqueKeys: false }).toJS());
}
