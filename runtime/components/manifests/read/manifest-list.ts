/**
 * A list of manifests: all objects from the image, or from one source. The build writes the image's list
 * (image/builder/recipe/read-manifests.ts).
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from '../../../base/host/files.ts';
import { packageDirectory } from '../../../base/package-version.ts';
import type { ManifestSource } from '../../../config/manifests-schema.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt } from '../../../kubernetes/api/objects/read-path.ts';
import { parseJson } from '../../../kubernetes/api/schemas/json-text.ts';

export interface ManifestList {
  /** Tells users where the objects come from, such as `kitchen 1.2`. */
  readonly origin: string;
  /** An earlier origin with the same objects. Jobs and hooks that have run for it do not run again. */
  readonly runOrigin?: string | undefined;
  readonly objects: readonly ApiObject[];
  /** Whether a list without objects deletes the earlier ones. By default, it counts as a mistake. */
  readonly mayBeEmpty?: boolean | undefined;
  /** The version of the system image that has this list. */
  readonly version?: string | undefined;
  /** The settings of addons that a fleet's revision brings, and that are undone with it. */
  readonly settings?: Readonly<Record<string, unknown>> | undefined;
}

/** The path of the list in the image. */
export const manifestsFile = `${packageDirectory ?? '/usr/lib/trivet'}/manifests.json`;

const hashLength = 16;

/** Returns the image's list as JSON. If the image has no manifests, the list has no items. */
export function readListText(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '{"items":[]}';
}

/** @throws SyntaxError if the text is damaged */
export function objectsIn(text: string): readonly ApiObject[] {
  return listAt(parseJson(text), 'items') as readonly ApiObject[];
}

/** Returns a hash of a machine's list and configured sources; null if it has neither. */
export function hashOfManifests(file: string, sources: readonly ManifestSource[]): string | null {
  if (sources.length === 0 && !existsSync(file)) return null;
  const hash = createHash('sha256').update(readListText(file)).update(JSON.stringify(sources));
  return hash.digest('hex').slice(0, hashLength);
}

/** The origin of the list in a cluster of `trivet up`. It changes with the list, like a version. */
export function recipeOrigin(file: string): string {
  return `the recipe (${hashOfManifests(file, [])})`;
}
