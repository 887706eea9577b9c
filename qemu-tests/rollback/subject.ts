/**
 * An image under test: its first version, and a second version as an update. `installUpdate` makes the disk
 * with which most tests start. On this disk, a device has installed the second version and is about to try
 * it.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { makeUpdateDisk } from '../../image/local/qemu/lab/testing/update-disk.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { type BootImage, openImage } from '../../image/local/qemu/machine/image.ts';
import { Machine, type MachineOptions } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { buildImages, type RecipeImage } from '../recipe-images.ts';
import { buildRecipe, readBuildReport } from '../trivet-command.ts';

export interface Subject {
  readonly first: RecipeImage;
  /** The output directory and the recipe of the second version. */
  readonly second: { readonly directory: string; readonly recipe: string };
  /** A raw disk with the update. */
  readonly updateDisk: string;
  readonly directory: string;
}

export const secondVersion = '9.0.0';

const memoryMebibytes = 512;
/** Long, because the machine may be emulated without KVM and shares the host with others. */
const installLimitMilliseconds = 2_400_000;

/**
 * Builds both versions of every image of a recipe. The second version and the update disk go into a
 * subdirectory of `directory`.
 */
export async function buildSubjects(recipe: string, directory: string): Promise<readonly Subject[]> {
  const subjects: Subject[] = [];
  for (const first of await buildImages(recipe)) subjects.push(await addSecondVersion(first, directory));
  return subjects;
}

/** Builds only the second version, for an image that is built already. */
export function buildSubject(recipe: string, image: BootImage, directory: string): Promise<Subject> {
  const name = path.basename(recipe, '.yaml');
  const { version } = readBuildReport(path.dirname(image.file));
  return addSecondVersion({ name, recipe, architecture: image.architecture, image, version }, directory);
}

/** Builds the second version of an image from its recipe. */
export async function addSecondVersion(first: RecipeImage, directory: string): Promise<Subject> {
  const own = path.join(directory, first.name);
  rmSync(own, { recursive: true, force: true });
  mkdirSync(own, { recursive: true });
  const secondRecipe = path.join(own, 'second.yaml');
  const below = path.relative(own, path.resolve(first.recipe));
  writeFileSync(secondRecipe, `extends: ${below}\nversion: "${secondVersion}"\n`);
  const second = await buildRecipe(secondRecipe, {
    architecture: first.architecture,
    outputDirectory: path.join(own, 'second'),
    quiet: true,
  });
  const updateDisk = path.join(own, 'update.raw');
  const { files } = readBuildReport(path.dirname(second));
  await makeUpdateDisk(path.join(path.dirname(second), files.update), updateDisk);
  return {
    first,
    updateDisk,
    directory: own,
    second: { directory: path.dirname(second), recipe: secondRecipe },
  };
}

/** Returns the path of the file with the firmware's variables after the installation. */
function variablesOf(subject: Subject): string {
  return path.join(subject.directory, 'firmware.vars');
}

/**
 * Creates a machine with the image under test. It is switched off, has no network, and is started by firmware
 * like a device.
 */
export function makeMachine(
  subject: Subject,
  name: string,
  options: Partial<MachineOptions> = {},
): Promise<Machine> {
  const variables = variablesOf(subject);
  return Machine.create({
    ...(existsSync(variables) ? { firmwareVariablesFile: variables } : {}),
    name,
    directory: subject.directory,
    image: subject.first.image,
    memoryMebibytes,
    direct: false,
    diskBytes: 2 * 1024 ** 3,
    networkSocket: null,
    macAddress: '52:54:00:00:00:01',
    ...options,
  });
}

/**
 * Starts the first version with the update's disk attached, and waits until the second version is installed.
 * @param options may name a disk on which the first version has run already.
 * @returns a raw disk in the state in which the device restarts to try the second version.
 */
export async function installUpdate(
  subject: Subject,
  options: Pick<MachineOptions, 'copyOfDisk' | 'firmwareStrings' | 'hasBios'> = {},
): Promise<string> {
  const machine = await makeMachine(subject, 'install', {
    endsAtRestart: true,
    extraDiskFiles: [subject.updateDisk],
    ...options,
  });
  try {
    await machine.powerOn();
    await untilRestartOrRefusal(machine);
    if (machine.console.lines.some((line) => /keys successfully enrolled/.test(line))) {
      // The firmware was in setup mode: it has enrolled the keys and restarted. With `endsAtRestart`, this
      // restart has switched the machine off, so start it again.
      await machine.powerOn();
      await untilRestartOrRefusal(machine);
    }
    if (existsSync(machine.firmwareVariablesFile))
      copyFileSync(machine.firmwareVariablesFile, variablesOf(subject));
    const installed = path.join(subject.directory, 'installed.raw');
    const { status, stderr } = spawnSync('qemu-img', ['convert', '-O', 'raw', machine.diskFile, installed], {
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error(`the installed disk cannot be copied: ${stderr}`);
    return installed;
  } finally {
    await machine.close();
  }
}

/**
 * A device that refuses the update does not restart, but reports the reason. So wait for a restart or a
 * refusal.
 */
export async function untilRestartOrRefusal(machine: Machine): Promise<void> {
  const refused = waitUntil(
    {
      what: 'the update is refused',
      limitSeconds: installLimitMilliseconds / 1000,
      pauseMilliseconds: 10_000,
    },
    async () => {
      if (!machine.isRunning) return '';
      const { lastUpdate } = (await machine.request('update.status')) as SystemStatus;
      return lastUpdate?.ok === false ? lastUpdate.message : null;
    },
  ).then((reason) => {
    if (reason !== '') throw new Error(`${machine.name} refused the update: ${reason}`);
  });
  await Promise.race([machine.untilRestart(installLimitMilliseconds), refused]);
}

/** Opens a raw file as an image from which a machine can start. */
export function imageOf(file: string): BootImage {
  return { ...openImage(file), sizeBytes: statSync(file).size };
}
