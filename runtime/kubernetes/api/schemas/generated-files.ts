/**
 * Reads the files that `npm run generate` creates. In a checkout they are in the directory `generated`. In
 * the executable they are assets with the same names, or files if pkg has created the executable.
 */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { getAsset, isSea } from 'node:sea';

/** All API types; see `types-file.ts`. */
export const typesFile = 'kubernetes-types.json';
/** The list of the OpenAPI v3 documents; see `openapi.ts`. */
export const openApiIndexFile = 'openapi-v3.json';

/** @throws Error if the file was not generated, or is missing in the executable */
export function readGenerated(name: string): Buffer {
  return readAsset(name) ?? readBeside(name);
}

function readAsset(name: string): Buffer | null {
  if (!isSea()) return null;
  try {
    return Buffer.from(getAsset(name));
  } catch {
    // An executable created by pkg has files, not assets.
    return null;
  }
}

/** In a checkout the files have their own directory; with pkg they are beside the bundles. */
function readBeside(name: string): Buffer {
  const paths = [path.join(import.meta.dirname, 'generated', name), path.join(import.meta.dirname, name)];
  const file = paths.find((place) => existsSync(place));
  if (file !== undefined) return readFileSync(file);
  throw new Error(`${paths[0]} is missing: run "npm run generate" in the checkout.`);
}
