/** The steps of `trivet install` that differ for a package, and the commands that start its versions. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../base/message-of.ts';
import { packageDirectory } from '../base/package-version.ts';
import { systemVersion } from '../base/version.ts';
import { compareVersions } from '../base/version-order.ts';
import { installedAddonUnits } from '../components/needs.ts';
import { type Machine, requireSuccess } from '../machine/install/machine.ts';
import { activate } from '../machine/install/package/activate.ts';
import { prepareFirstSlot } from '../machine/install/package/first-slot.ts';
import { libraryNames, versionNames } from '../machine/install/package/layout.ts';
import { startSlot } from '../machine/install/package/start-slot.ts';
import { readPackedFiles } from '../machine/install/packed-files.ts';
import { installPaths } from '../machine/install/paths.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
import { devicePaths, pathsOfPackage, readDevice } from '../machine/updates/device.ts';
import type { UpdateManifest } from '../machine/updates/format.ts';
import { readSystemStatus } from '../machine/updates/status.ts';
import { openSource, UpdateFile } from '../machine/updates/update-file.ts';
import { CommandError } from './words/command-error.ts';

export interface OpenedPackage extends Disposable {
  /** The directory of the version whose programs and configuration the machine will have. */
  readonly directory: string;
  readonly name: string;
  readonly recipeConfig: string;
  /** Makes the package's version the running one, unless a newer one runs. */
  readonly start: (hasNewConfig: boolean) => void;
  /** Waits for the trial that `start` may have begun. Throws `CommandError` if it fails. */
  readonly awaitTrial: (deadline: number) => Promise<void>;
}

type Say = (line: string) => void;

const current = `${installPaths.library}/${libraryNames.current}`;
const installedProgram = `${current}/${versionNames.program}`;
const installedPaths = pathsOfPackage(installPaths.library);
const replaceAdvice = 'To replace it, run "trivet uninstall --keep-data" first, which stops its pods.';

/** Returns null if this executable is no package, and belongs to none. Changes nothing that lasts. */
export async function openPackage(machine: Machine, say: Say): Promise<OpenedPackage | null> {
  if (packageDirectory !== null) return openInstalled(machine, null, say);
  const isInstalled = existsSync(installedProgram);
  const source = await openSource(process.execPath);
  try {
    if (source.trailer === null && /(\.run|trivet-package\/trivet)$/.test(process.execPath))
      throw new CommandError(`${process.execPath} is incomplete: copy it again. Nothing was changed.`);
    if (source.trailer === null && !isInstalled) return null;
    if (source.trailer === null)
      throw new CommandError(
        `This machine was installed from a package, but this file is none, or an incomplete copy of one. ${replaceAdvice}`,
      );
    const { publicKey } = source.trailer;
    const update = await UpdateFile.open(source, publicKey);
    if (isInstalled) return openInstalled(machine, { ...update.manifest, publicKey }, say);
    say(`Unpacking ${update.manifest.name} ${update.manifest.version}`);
    const slot = await prepareFirstSlot(machine, update);
    const start = (): void => {
      slot.moveIn();
      requireSuccess(machine, installedProgram, ['update', 'activate']);
    };
    return {
      ...slot,
      name: update.manifest.name,
      recipeConfig: readRecipeConfig(slot.directory),
      start,
      awaitTrial: async () => {},
    };
  } catch (error) {
    throw error instanceof CommandError
      ? error
      : new CommandError(`${process.execPath}: ${messageOf(error)}`);
  } finally {
    await source.close();
  }
}

function openInstalled(
  machine: Machine,
  offered: (UpdateManifest & { readonly publicKey: string }) | null,
  say: Say,
): OpenedPackage {
  const { image } = readDevice(installedPaths);
  if (offered !== null && offered.name !== image.name)
    throw new CommandError(
      `This machine runs the package ${image.name}, not ${offered.name}. ${replaceAdvice}`,
    );
  const order = offered === null ? 0 : compareVersions(offered.version, image.version);
  if (order > 0 && offered?.publicKey !== image.publicKey)
    throw new CommandError(
      `The installed package accepts only updates with its own signing key. Build with --from-keys or --from-development, and install the .update file with "trivet update install". ${replaceAdvice}`,
    );
  if (order < 0) say(`The installed version ${image.version} is newer than this package, and stays.`);
  const start = (hasNewConfig: boolean): void => {
    requireSuccess(machine, installedProgram, ['update', 'activate']);
    requireSuccess(machine, 'systemctl', [
      hasNewConfig ? 'restart' : 'start',
      '--no-block',
      'trivet.service',
    ]);
    if (order <= 0) return;
    say(`Updating from version ${image.version} to ${offered?.version}`);
    const { status, output } = machine.run(installedProgram, ['update', 'install', process.execPath]);
    if (status !== 0) throw new CommandError(output.trim().replace(/^(.*\n)*(trivet: )?/, ''));
  };
  return {
    directory: current,
    name: image.name,
    recipeConfig: readRecipeConfig(current),
    start,
    awaitTrial: async (deadline) => (order > 0 ? await awaitVersion(offered!.version, deadline) : undefined),
    [Symbol.dispose]: () => {},
  };
}

async function awaitVersion(wanted: string, deadline: number): Promise<void> {
  for (; performance.now() < deadline; await pause(1_000)) {
    // During a switch, the status can combine one slot's version with the other's state.
    const system = isSwitching() ? null : readSystemStatus(installedPaths);
    if (system?.state !== 'good' || isSwitching()) continue;
    if (system.version === wanted) return;
    if (system.other?.state === 'failed')
      throw new CommandError(
        `Version ${wanted} has failed its trial, so version ${system.version} runs again. ${system.other.failure?.reason ?? 'See: journalctl -u trivet-slot'}`,
      );
  }
  throw new CommandError(
    `Version ${wanted} is still on trial. "trivet update status" shows the result later.`,
  );
}

function isSwitching(): boolean {
  return thisMachine().run('systemctl', ['is-active', 'trivet-slot.service']).output.trim() === 'activating';
}

function readRecipeConfig(directory: string): string {
  return readFileSync(path.join(directory, versionNames.configuration), 'utf8');
}

/** Implements `trivet update start` and `activate`. */
export async function slotCommand(operation: 'start' | 'activate', tell: Say): Promise<void> {
  const [machine, packed] = [thisMachine(), readPackedFiles()];
  if (packageDirectory === null || packed === null)
    throw new CommandError(
      `"update ${operation}" works only on a machine that was installed from a package.`,
    );
  if (operation === 'start') await startSlot({ machine, paths: devicePaths, tell });
  else
    activate(machine, {
      directory: packageDirectory,
      version: systemVersion,
      packed,
      addonUnits: installedAddonUnits,
    });
}
