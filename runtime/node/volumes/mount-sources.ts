/** Finds the file or directory on the node for each mount of a container. */
import { realpathSync } from 'node:fs';
import path from 'node:path';
import type {
  Container,
  Pod,
  Volume,
  VolumeMount,
} from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import { ConfigError } from '../container/config-error.ts';
import { expand } from '../container/expansion.ts';
import { type AskHelper, HelperError } from '../helper.ts';
import type { PodPlaces } from '../pods/places.ts';
import { makeMountPoints } from './mount-points.ts';

/** The mode of a new `subPath`. Like the volume itself, it must be writable for all users in a container. */
const forEverybody = 0o777;
const forReaders = 0o755;

/** @throws ConfigError, HelperError */
export async function mountSources(
  pod: Pod,
  { name, volumeMounts = [] }: Container,
  places: PodPlaces,
  environment: ReadonlyMap<string, string>,
  ask: AskHelper,
): Promise<ReadonlyMap<VolumeMount, string>> {
  const sources = new Map<VolumeMount, string>();
  for (const [index, mount] of volumeMounts.entries()) {
    const volume = pod.spec?.volumes?.find((one) => one.name === mount.name);
    const whole = volume?.hostPath?.path ?? places.volume(mount.name);
    const below = mount.subPath ?? expand(mount.subPathExpr ?? '', environment);
    if (below === '') sources.set(mount, whole);
    else sources.set(mount, await partOf(volume, whole, below, places.part(name, index), ask));
  }
  makeMountPoints(pod, sources);
  return sources;
}

/** Returns the path on the node that holds the content of a `subPath`. */
async function partOf(
  volume: Volume | undefined,
  whole: string,
  below: string,
  target: string,
  ask: AskHelper,
): Promise<string> {
  // The API has checked `subPath`, but not the values of variables in `subPathExpr`.
  if (path.isAbsolute(below) || below.split('/').includes('..'))
    throw new ConfigError(`the subPath "${below}" must be a relative path without ".."`);
  if (volume?.hostPath !== undefined)
    throw new ConfigError(
      `volume "${volume.name}": a subPath of a hostPath is not supported: write it into hostPath.path`,
    );
  // The pod's programs can write to this volume, and a link in it could lead out of the volume. So let the
  // helper resolve the path, because it refuses links.
  if (volume?.emptyDir !== undefined) {
    const source = path.join(whole, below);
    await ask({ operation: 'makeDirectory', path: source, mode: forEverybody }).catch(ignoreFile);
    await ask({ operation: 'makeDirectory', path: path.dirname(target), mode: forReaders });
    await bind(source, target, ask);
    return target;
  }
  const file = findFile(whole, below);
  if (file === null)
    throw new ConfigError(`volume "${volume?.name}" has no file "${below}", which a subPath names`);
  return file;
}

/**
 * Resolves the links that `write-files.ts` creates. Returns null if the file is missing or outside of the
 * volume. Today, only the agent writes to these volumes. But in older versions, containers could add links
 * too.
 */
function findFile(whole: string, below: string): string | null {
  try {
    const file = realpathSync(path.join(whole, below));
    return file.startsWith(`${realpathSync(whole)}/`) ? file : null;
  } catch {
    return null;
  }
}

/**
 * Mounts `source` at `target`. An earlier run of the container may have left its mount there. If a program
 * has replaced the mounted file since then, the helper refuses the new mount until the old one is removed.
 */
async function bind(source: string, target: string, ask: AskHelper): Promise<void> {
  try {
    await ask({ operation: 'bind', source, target });
  } catch (error) {
    if (!(error instanceof HelperError) || !['EBUSY', 'ENOTDIR'].includes(error.code)) throw error;
    await ask({ operation: 'unmount', path: target });
    await ask({ operation: 'remove', path: target });
    await ask({ operation: 'bind', source, target });
  }
}

/** Ignores the error for a path that is a file instead of a directory, because a file can be mounted too. */
function ignoreFile(error: unknown): void {
  const { code } = error as { readonly code?: unknown };
  if (code !== 'ENOTDIR' && code !== 'EEXIST') throw error;
}
