/** Finds the machine's configuration on the medium, and adds it to a copy of the boot partition. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { InstallerHost } from './installer-host.ts';
import { type ListedMachine, machinesFile, trimFat } from './medium.ts';

/** The list is not signed, so it must not replace other files, such as the boot loader. */
const allowedNames = ['trivet.yaml', 'machine.yaml'];

/** Returns null if the medium has a list without this machine. */
export async function findConfiguration(host: InstallerHost): Promise<ListedMachine['files'] | null> {
  const file = path.join(host.paths.medium, machinesFile);
  if (!existsSync(file)) return {};
  const own = host.readSerial();
  const machines = JSON.parse(await readFile(file, 'utf8')) as readonly ListedMachine[];
  return machines.find(({ serial }) => serial === null || serial === own)?.files ?? null;
}

/** @param copy a file with the used part of a boot partition of `sizeBytes`. */
export async function addConfiguration(
  { paths, run }: InstallerHost,
  copy: string,
  sizeBytes: number,
  files: ListedMachine['files'],
): Promise<void> {
  const names = allowedNames.filter((name) => name in files);
  if (names.length === 0) return;
  const directory = path.join(paths.work, 'boot');
  await mkdir(directory);
  await truncate(copy, sizeBytes);
  run('mount', '-t', 'vfat', '-o', 'loop', copy, directory);
  for (const name of names) await writeFile(path.join(directory, name), files[name]!);
  run('umount', directory);
  await trimFat(copy);
}
