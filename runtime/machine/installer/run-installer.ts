/** The installer from start to end. It checks the machine and the whole medium before it writes. */

import { existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, readFile, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { sectorSize } from '../../base/formats/gpt/layout.ts';
import { messageOf } from '../../base/message-of.ts';
import { orNull } from '../../base/or-null.ts';
import { bundleNames, lineTestName } from './factory-protocol.ts';
import type { InstallerHost } from './installer-host.ts';
import {
  describeContent,
  type InstallerManifest,
  type ListedMachine,
  machinesFile,
  trimFat,
} from './medium.ts';
import { type FoundDisk, formatDisks, type InstallationStep, planInstallation } from './plan-installation.ts';
import { type SystemOptions, writeSystem } from './write-system.ts';

/** A disk that appears late could be the installed one, or a second match. */
const quietSeconds = { start: 0, install: 10, refuse: 20 };
const damaged = 'The stick or CD is damaged. Write it again, or use another one.';
const incomplete = 'The image has not arrived whole. The machine needs three times its size as memory.';

/** @returns whether the machine should restart. Otherwise the reason stays on the screen. */
export async function runInstaller(host: InstallerHost): Promise<boolean> {
  const manifest = JSON.parse(await readFile(host.paths.manifest, 'utf8')) as InstallerManifest;
  host.tell(`Installer of ${manifest.title}\nLooking for disks`);
  let step = await observeDisks(host, manifest);
  if (step.kind === 'start' && host.reportUrl) step = await planOnLine(host, manifest, step.disk);
  if (step.kind === 'refuse') return refuse(host, step.reason);
  const { file } = step.disk;
  if (step.kind === 'start') host.tell(`ALREADY INSTALLED on ${file}. Nothing was written.`);
  else if (!(await install(host, manifest, step.disk))) return false;
  try {
    // A BIOS has no boot entries. If it starts from the network again, the factory's server sends it on.
    if (!host.hasBios) startNext(host, file, manifest.loader, step.kind === 'install');
    host.tell(`Starting from ${file}.${host.reportUrl ? '' : ' You can remove the stick or CD.'}`);
    return true;
  } catch (error) {
    host.tell(`The firmware takes no boot entry (${messageOf(error)}). Remove the stick or CD, and restart.`);
    // The firmware may find a new system by itself. If it starts the installer again, restarting is useless.
    return step.kind === 'install';
  }
}

async function observeDisks(host: InstallerHost, manifest: InstallerManifest) {
  for (let before = '', seconds = 0; ; seconds += 1) {
    const disks = host.listDisks();
    const list = formatDisks(manifest, disks);
    if (list !== before) [before, seconds] = [list, 0];
    const step = planInstallation(manifest, disks, host.isReinstalling());
    if (seconds >= quietSeconds[step.kind]) {
      host.tell(list);
      return step;
    }
    await host.pauseOneSecond();
  }
}

/**
 * A system that still waits for its test has never run its agent, so it has no data. It is replaced if it is
 * another image, or reports to another address. Any other system would start as at a customer's site.
 */
async function planOnLine(
  host: InstallerHost,
  manifest: InstallerManifest,
  disk: FoundDisk,
): Promise<InstallationStep> {
  const directory = await mkdtemp(path.join(host.paths.work, 'installed-'));
  const url = orNull(() => {
    host.run('mount', '-t', 'vfat', '-o', 'ro', `${disk.file.replace(/\d$/, '$&p')}1`, directory);
    try {
      return readTextIfPresent(path.join(directory, lineTestName));
    } finally {
      host.run('umount', directory);
    }
  });
  if (url === host.reportUrl) return { kind: 'start', disk };
  if (url !== null) return planInstallation(manifest, host.listDisks(), true);
  const reason = `${disk.file} has Trivet with a bundle or with data. To install it again, erase that disk first.`;
  return { kind: 'refuse', reason };
}

async function install(host: InstallerHost, manifest: InstallerManifest, disk: FoundDisk): Promise<boolean> {
  // The error is not shown, because it could quote a secret.
  const files = await findConfiguration(host).catch(() => undefined);
  if (files === undefined) return refuse(host, damaged);
  if (files === null) {
    const serial = host.readSerial();
    const problem = serial
      ? `The serial number ${JSON.stringify(serial)} is not listed`
      : 'This machine has no serial number';
    return refuse(host, `${problem}. Make an installer for this machine with "trivet prepare-installer".`);
  }
  host.tell('Checking the image');
  const sources = await prepareSources(host, manifest, files);
  if (sources === null) return refuse(host, host.reportUrl ? incomplete : damaged);
  host.tell(`Installing on ${disk.file}`);
  try {
    await writeSystem({ ...manifest, table: withOwnGuids(manifest.table), disk, sources, tell: host.tell });
  } catch (error) {
    host.tell(
      `FAILED on ${disk.file}: ${messageOf(error)}. Restart to try again. If that fails, replace the disk or the stick.`,
    );
    return false;
  }
  host.tell(`INSTALLED on ${disk.file}.`);
  return true;
}

/** Returns null if a file of the medium is damaged. */
async function prepareSources(
  host: InstallerHost,
  { contents, table }: InstallerManifest,
  files: ListedMachine['files'],
): Promise<SystemOptions['sources'] | null> {
  const esp = path.join(host.paths.work, 'esp');
  const sources = Object.entries(contents).map(
    ([name, content]) =>
      [name, { ...content, file: name === 'esp' ? esp : path.join(host.paths.medium, name) }] as const,
  );
  try {
    await copyFile(path.join(host.paths.medium, 'esp'), esp);
    for (const [, { file, sha256 }] of sources)
      if ((await describeContent(file)).sha256 !== sha256) return null;
  } catch {
    return null;
  }
  await addConfiguration(host, esp, table.partitions[0]!.sectors * sectorSize, files);
  return { ...Object.fromEntries(sources), esp: { ...(await describeContent(esp)), file: esp } };
}

function refuse({ tell }: InstallerHost, reason: string): false {
  tell(`NOT INSTALLED. Nothing was written.\n${reason}`);
  return false;
}

/**
 * The firmware finds the boot partition by its GUID, and must not take a stick with the same image for it.
 */
function withOwnGuids({ partitions, ...table }: InstallerManifest['table']): InstallerManifest['table'] {
  return {
    ...table,
    diskGuid: crypto.randomUUID(),
    partitions: partitions.map((one) => (one.name === 'esp' ? { ...one, guid: crypto.randomUUID() } : one)),
  };
}

/**
 * Makes the firmware start the installed disk, with Debian's efibootmgr. A new entry comes first in the boot
 * order. It is also named for the next start, because some firmware always prefers a stick. Throws if the
 * firmware refuses.
 */
function startNext({ run }: Pick<InstallerHost, 'run'>, disk: string, loader: string, isNew: boolean): void {
  const entryIn = (list: string) => /^Boot([0-9A-F]{4})\* Trivet(\t|$)/m.exec(list)?.[1];
  let entry = entryIn(run('efibootmgr'));
  // The entry of an earlier installation can name a partition of another size.
  if (entry && isNew) run('efibootmgr', '--bootnum', entry, '--delete-bootnum');
  if (!entry || isNew) {
    const place = ['--disk', disk, '--part', '1', '--loader', `/${loader}`.replaceAll('/', '\\')];
    entry = entryIn(run('efibootmgr', '--create', '--label', 'Trivet', ...place));
  }
  if (!entry) throw new Error('the new entry is missing');
  run('efibootmgr', '--bootnext', entry);
}

/**
 * Finds the machine's configuration on the medium, and adds it to a copy of the boot partition. Returns null
 * if the medium has a list without this machine.
 */
async function findConfiguration(host: InstallerHost): Promise<ListedMachine['files'] | null> {
  if (host.reportUrl) return { [lineTestName]: host.reportUrl };
  const file = path.join(host.paths.medium, machinesFile);
  if (!existsSync(file)) return {};
  const own = host.readSerial();
  const machines = JSON.parse(await readFile(file, 'utf8')) as readonly ListedMachine[];
  return machines.find(({ serial }) => serial === null || serial === own)?.files ?? null;
}

/** @param copy a file with the used part of a boot partition of `sizeBytes`. */
async function addConfiguration(
  { paths, run, reportUrl }: InstallerHost,
  copy: string,
  sizeBytes: number,
  files: ListedMachine['files'],
): Promise<void> {
  const names = (reportUrl ? [lineTestName] : bundleNames).filter((name) => name in files);
  if (names.length === 0) return;
  const directory = path.join(paths.work, 'boot');
  await mkdir(directory);
  await truncate(copy, sizeBytes);
  run('mount', '-t', 'vfat', '-o', 'loop', copy, directory);
  for (const name of names) await writeFile(path.join(directory, name), files[name]!);
  run('umount', directory);
  await trimFat(copy);
}
