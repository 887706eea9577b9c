/**
 * Puts the schemas of the Kubernetes API beside the bundles if bundled code reads them. They become assets of
 * the executable, under the names that `npm run generate` gives them.
 */
import { copyFile, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Component } from '../../../runtime/machine/licenses/notices.ts';
import type { BuildContext } from '../context.ts';
import { copyrightFile, findGenerated, stampFile } from '../generate/generate.ts';
import { inputs } from '../generate/inputs.ts';

export interface SchemaOptions extends Pick<BuildContext, 'checkout' | 'cache'> {
  readonly bundleDirectory: string;
  /** The files that the bundles were made from, as absolute paths. */
  readonly bundledFiles: readonly string[];
}

/** The source file that reads the schemas. */
const reader = 'runtime/kubernetes/api/schemas/generated-files.ts';

/**
 * Copies the schemas into `bundleDirectory`. Generates them first, in the cache, if they are missing or
 * outdated.
 * @returns the licensed components that the schemas come from; empty if no bundled code reads schemas.
 */
export async function addSchemas(options: SchemaOptions): Promise<readonly Component[]> {
  const { checkout, cache, bundleDirectory, bundledFiles } = options;
  if (!bundledFiles.includes(path.join(checkout, reader))) return [];
  const directory = await findGenerated(cache);
  const entries = await readdir(directory, { withFileTypes: true });
  for (const entry of entries) {
    if (!entry.isFile() || [stampFile, copyrightFile].includes(entry.name)) continue;
    await copyFile(path.join(directory, entry.name), path.join(bundleDirectory, entry.name));
  }
  // Debian's copyright file refers to the Apache licence, but does not contain its text. Take the text from
  // this project, which has the same licence.
  const text = await readFile(path.join(checkout, 'LICENSE'), 'utf8');
  const copyright = await readFile(path.join(directory, copyrightFile), 'utf8');
  return [
    {
      name: 'kubernetes-api',
      version: inputs.api.version,
      license: 'Apache-2.0',
      source: 'Debian package',
      text: `${copyright.trim()}\n\n--------\n\n${text}`,
    },
  ];
}
