/**
 * Prepares the slots of a machine's first package in a temporary directory. So the machine can be tried with
 * the package's programs and settings before anything is changed.
 */
import fs from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { bootFilesDirectory, entriesDirectory } from '../../updates/boot-state.ts';
import { pathsOfPackage } from '../../updates/device.ts';
import { listFileEntries } from '../../updates/file-entries.ts';
import { partOf } from '../../updates/format.ts';
import type { UpdateFile } from '../../updates/update-file.ts';
import { InstallError } from '../install-error.ts';
import { type Machine, requireSuccess } from '../machine.ts';
import { installPaths } from '../paths.ts';
import { libraryNames } from './layout.ts';
import { noteRunning, replaceLink } from './start-slot.ts';
import { unpackSlot } from './unpack-slot.ts';

export interface FirstSlot extends Disposable {
  /** The real directory of the unpacked version, until `moveIn` is called. */
  readonly directory: string;
  readonly moveIn: () => void;
}

/** @throws InstallError, or UpdateError if the package is damaged */
export async function prepareFirstSlot(machine: Machine, update: UpdateFile): Promise<FirstSlot> {
  const library = machine.at(installPaths.library);
  const staged = machine.at(installPaths.staged);
  const discard = (): void => fs.rmSync(staged, { recursive: true, force: true });
  discard();
  // Minimal systems have no /usr/local.
  fs.mkdirSync(path.dirname(staged), { recursive: true, mode: 0o755 });
  requireRoom(path.dirname(staged), 2 * partOf(update.manifest, 'root').sizeBytes);
  try {
    const paths = pathsOfPackage(staged);
    fs.mkdirSync(entriesDirectory({ paths }), { recursive: true, mode: 0o700 });
    const write = (kind: 'root' | 'verity' | 'kernel', file: string) =>
      pipeline(update.content(partOf(update.manifest, kind)), fs.createWriteStream(file));
    for (const kind of ['root', 'verity'] as const) {
      await write(kind, path.join(paths.partitions, `${kind}-a`));
      fs.writeFileSync(path.join(paths.partitions, `${kind}-b`), '');
    }
    await write('kernel', path.join(entriesDirectory({ paths }), 'trivet-a.efi'));
    for (const part of update.manifest.parts.filter((one) => one.kind === 'file')) {
      const file = path.join(bootFilesDirectory({ paths }, 'a'), part.path);
      fs.mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
      await pipeline(update.content(part), fs.createWriteStream(file));
    }
    const [entry] = listFileEntries(paths);
    noteRunning(paths, entry!);
    const version = await unpackSlot(machine, staged, entry!.verity);
    const moveIn = (): void => {
      for (const name of [libraryNames.slots, libraryNames.versions, libraryNames.store]) {
        fs.rmSync(path.join(library, name), { recursive: true, force: true });
        fs.renameSync(path.join(staged, name), path.join(library, name));
      }
      requireSuccess(machine, 'sync', ['--file-system', library]);
      for (const name of [libraryNames.loader, libraryNames.current])
        replaceLink(path.join(library, name), version);
    };
    return { directory: path.join(staged, version), moveIn, [Symbol.dispose]: discard };
  } catch (error) {
    discard();
    throw error;
  }
}

function requireRoom(directory: string, neededBytes: number): void {
  const { bavail, bsize } = fs.statfsSync(directory);
  if (bavail * bsize >= neededBytes) return;
  const [needed, free] = [neededBytes, bavail * bsize].map((bytes) => Math.ceil(bytes / 2 ** 20));
  throw new InstallError(
    `Trivet needs ${needed} MiB in ${directory}, and as much again for updates, but only ${free} MiB are free. Free some space. Nothing was changed.`,
  );
}
