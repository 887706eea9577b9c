/**
 * Reads the list of manifests in this machine's image, which the build writes
 * (image/recipe/read-manifests.ts).
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { ApiObject } from '../apiserver/objects/object-bytes.ts';
import { listAt } from '../apiserver/objects/read-path.ts';
import { parseJson } from '../apiserver/schemas/json-text.ts';

export interface ManifestList {
  /** The origin, for people, such as `kitchen 1.2`. */
  readonly origin: string;
  readonly objects: readonly ApiObject[];
}

/** The place in the image. */
export const manifestsFile = '/usr/lib/trivet/manifests.json';

/** @throws SyntaxError if the file is damaged, or the error of the file system */
export function readManifestList(origin: string, file: string): ManifestList {
  const list = parseJson(readFileSync(file, 'utf8'));
  return { origin, objects: listAt(list, 'items') as readonly ApiObject[] };
}

/** Returns a hash that differs between lists; null if the image has no manifests. */
export function hashOfManifests(file: string): string | null {
  try {
    return createHash('sha256').update(readFileSync(file)).digest('hex').slice(0, hashLength);
  } catch {
    return null;
  }
}

const hashLength = 16;
