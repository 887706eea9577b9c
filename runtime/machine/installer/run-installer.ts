/** The installer from start to end. It checks the machine and the whole medium before it writes. */
import { copyFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { sectorSize } from '../../base/formats/gpt/layout.ts';
import { messageOf } from '../../base/message-of.ts';
import { startNext } from './boot-entry.ts';
import { addConfiguration, findConfiguration } from './boot-partition.ts';
import type { InstallerHost } from './installer-host.ts';
import { describeContent, type InstallerManifest, type ListedMachine } from './medium.ts';
import { type FoundDisk, formatDisks, planInstallation } from './plan-installation.ts';
import { type SystemOptions, writeSystem } from './write-system.ts';

/** A disk that appears late could be the installed one, or a second match. */
const quietSeconds = { start: 0, install: 10, refuse: 20 };
const damaged = 'The stick or CD is damaged. Write it again, or use another one.';

/** @returns whether the machine should restart. Otherwise the reason stays on the screen. */
export async function runInstaller(host: InstallerHost): Promise<boolean> {
  const manifest = JSON.parse(await readFile(host.paths.manifest, 'utf8')) as InstallerManifest;
  host.tell(`Installer of ${manifest.title}\nLooking for disks`);
  const step = await observeDisks(host, manifest);
  if (step.kind === 'refuse') return refuse(host, step.reason);
  const { file } = step.disk;
  if (step.kind === 'start') host.tell(`ALREADY INSTALLED on ${file}. Nothing was written.`);
  else if (!(await install(host, manifest, step.disk))) return false;
  try {
    startNext(host, file, manifest.loader, step.kind === 'install');
    host.tell(`Starting from ${file}. You can remove the stick or CD.`);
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
  if (sources === null) return refuse(host, damaged);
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
function withOwnGuids({ partitions }: InstallerManifest['table']): InstallerManifest['table'] {
  return {
    diskGuid: crypto.randomUUID(),
    partitions: partitions.map((one) => (one.name === 'esp' ? { ...one, guid: crypto.randomUUID() } : one)),
  };
}
