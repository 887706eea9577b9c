/**
 * Chooses the container engine of an installation: the archive that `trivet binary --engine` writes, or the
 * programs of the distribution.
 */
import { existsSync, mkdirSync, mkdtempDisposableSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { InstallError } from './install-error.ts';
import { type Machine, nearestDirectory } from './machine.ts';
import type { MachineFacts } from './observe-machine.ts';
import type { Engine } from './own-units.ts';
import { installPaths } from './paths.ts';
import type { TrialInputs } from './try-kernel.ts';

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

export interface EngineSource {
  readonly archive: string | null;
  readonly directory?: string | undefined;
  readonly programs: MachineFacts['programs'];
}

/**
 * Calls `work` with the command lines of the programs that the node will use, before anything is installed.
 * @param archive null for the engine in `directory`, or else the programs of the distribution
 */
export function withPrograms<Result>(
  machine: Machine,
  { archive, directory = machine.at(installPaths.engine), programs }: EngineSource,
  work: (found: Omit<TrialInputs, 'rules'>) => Result,
): Result {
  // /tmp and /var may forbid programs.
  const prefix = machine.at(path.join(nearestDirectory(machine, '/usr/local'), '.trivet-trial-'));
  using unpacked = archive === null ? null : mkdtempDisposableSync(prefix);
  if (archive !== null && unpacked !== null) {
    const words = [
      '--extract',
      '--file',
      path.resolve(archive),
      '--directory',
      unpacked.path,
      'bin',
      'lib',
      'ld',
    ];
    const { status, output } = machine.run('tar', words);
    if (status !== 0) throw new InstallError(`${archive} cannot be unpacked: ${output.trim()}`);
  }
  const engine = unpacked?.path ?? directory;
  const own = (name: string) =>
    existsSync(`${engine}/bin/${name}`)
      ? [`${engine}/ld`, '--library-path', `${engine}/lib`, `${engine}/bin/${name}`]
      : null;
  // The helper chooses in the same order.
  return work({
    ip: own('ip') ?? ['ip'],
    nft: (programs.nft === null ? own('nft') : null) ?? ['nft'],
    hasUserspaceTunnel: own('wireguard-go') !== null,
  });
}

/**
 * @param hasArchive whether the engine of `trivet binary --engine` is unpacked, or will be. That engine is
 * preferred to the distribution's programs.
 * @throws InstallError if there is no engine
 */
export function chooseEngine(hasArchive: boolean, programs: Partial<MachineFacts['programs']> = {}): Engine {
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
  if (!containerd || !runtime) throw new InstallError('There is no container engine.');
  return { isOwn: false, containerd, runtime, path: path.dirname(containerd) };
}
