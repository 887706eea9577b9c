/** Finds the firmware that kernel modules declare. */
import { existsSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import path from 'node:path';
import { moduleFields } from './module-fields.ts';

/** Returns paths relative to the root, from the `.modinfo` of a decompressed module. */
export function declaredFirmware(module: Buffer): readonly string[] {
  return moduleFields(module, 'firmware').map((name) => `usr/lib/firmware/${name}`);
}

/** Returns the sources of the declared files that one of the trees has, by their paths in the root. */
export async function findFirmware(
  moduleFiles: readonly string[],
  trees: readonly string[],
): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for (const module of moduleFiles)
    for (const file of declaredFirmware(await readFile(module))) {
      const source = trees.map((tree) => path.join(tree, file)).find((one) => existsSync(one));
      // Some names are links to a file whose name has a version.
      if (source !== undefined) found[file] = await realpath(source);
    }
  return found;
}
