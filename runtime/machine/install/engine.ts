/**
 * Chooses the container engine of an installation: the archive that `trivet binary --engine` writes, or the
 * programs of the distribution.
 */
import { mkdirSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { InstallError } from './install-error.ts';
import type { Machine } from './machine.ts';
import type { MachineFacts } from './observe-machine.ts';
import type { Engine } from './own-units.ts';
import { installPaths } from './paths.ts';

/** The file that describes the archive: `{ architecture }`, such as `x64` or `arm64`. */
const description = 'engine.json';

/** Throws `InstallError` if the file is not an archive with an engine for this machine. Changes nothing. */
export function checkEngine(machine: Machine, archive: string): void {
  // The description is the first file of the archive, so tar need not read the rest.
  const words = ['--extract', '--to-stdout', '--occurrence=1', '--file', path.resolve(archive), description];
  const { status, output } = machine.run('tar', words);
  if (status !== 0)
    throw new InstallError(
      `${archive} is not an archive written by "trivet binary --engine": ${output.trim()}`,
    );
  const { architecture } = JSON.parse(output) as { readonly architecture: string };
  if (architecture !== machine.architecture)
    throw new InstallError(
      `${archive} is for the architecture ${architecture}, but this machine has ${machine.architecture}: use the archive for this architecture.`,
    );
}

/** Throws `InstallError` if the archive is damaged, or the disk is full. */
export function unpackEngine(machine: Machine, archive: string): void {
  const target = machine.at(installPaths.engine);
  const unfinished = `${target}.new`;
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(unfinished, { recursive: true });
  try {
    const words = [
      '--extract',
      '--no-same-owner',
      '--file',
      path.resolve(archive),
      '--directory',
      unfinished,
    ];
    const { status, output } = machine.run('tar', words);
    if (status !== 0) throw new InstallError(`${archive} cannot be unpacked: ${output.trim()}`);
    // Deleting is safe, because programs that are still running keep access to their deleted files until they
    // exit.
    rmSync(target, { recursive: true, force: true });
    renameSync(unfinished, target);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

/**
 * @param hasArchive whether the engine of `trivet binary --engine` is unpacked, or will be. That engine is
 * preferred to the distribution's programs.
 * @throws InstallError if there is no engine
 */
export function chooseEngine(hasArchive: boolean, programs: MachineFacts['programs']): Engine {
  const own = path.join(installPaths.engine, 'bin');
  if (hasArchive)
    return {
      isOwn: true,
      containerd: path.join(own, 'containerd'),
      runtime: path.join(own, 'crun'),
      path: own,
    };
  const { containerd, crun, runc } = programs;
  const runtime = crun ?? runc;
  if (containerd === null || runtime === null) throw new InstallError('There is no container engine.');
  return { isOwn: false, containerd, runtime, path: path.dirname(containerd) };
}
