/** Deletes the unpacked versions and container images that neither a slot nor a container needs. */
import fs from 'node:fs';
import path from 'node:path';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { Machine } from '../machine.ts';
import { installPaths } from '../paths.ts';
import { libraryNames, versionNames } from './layout.ts';

/** containerd keeps such a link while it has the image, or a container of it (`register-images.ts`). */
const snapshots = `${installPaths.data}/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/*/fs`;

/** Names the entry of the store with the files of an installation without a package, until the next boot. */
export function earlierFilesName(machine: Machine): string {
  return `earlier-${readTextIfPresent(machine.at('/proc/sys/kernel/random/boot_id'))?.trim()}`;
}

/** @param inSlots the directories of the slots' versions, relative to the library */
export function removeUnused(machine: Machine, inSlots: readonly string[]): void {
  const at = (...names: readonly string[]): string => path.join(machine.at(installPaths.library), ...names);
  const linked = [libraryNames.current, libraryNames.loader].flatMap((name) => targetsOf(at(name)));
  keepOnly(
    at(libraryNames.versions),
    [...inSlots, ...linked].map((one) => path.basename(one)),
  );
  const used = [at(libraryNames.versions, '*', versionNames.images, '*/rootfs'), machine.at(snapshots)]
    .flatMap(targetsOf)
    .map((target) => path.basename(path.dirname(target)));
  keepOnly(at(libraryNames.store), [...used, earlierFilesName(machine)]);
}

function targetsOf(pattern: string): string[] {
  return fs
    .globSync(pattern)
    .filter((file) => fs.lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink())
    .map((link) => fs.readlinkSync(link));
}

function keepOnly(directory: string, kept: readonly string[]): void {
  for (const name of fs.readdirSync(directory).filter((one) => !kept.includes(one))) {
    // Rename first, so that a power cut leaves no incomplete directory under its real name.
    const doomed = path.join(directory, name.includes('.') ? name : `${name}.${process.pid}`);
    fs.renameSync(path.join(directory, name), doomed);
    fs.rmSync(doomed, { recursive: true });
  }
}
