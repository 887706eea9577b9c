/** Makes the model of a release whose definitions Debian's stable suite does not have. */
import { readFile } from 'node:fs/promises';
import type { PackageModel } from '../model.ts';
import { addDescriptions } from './add-descriptions.ts';
import { factsFile, parseFacts } from './facts-file.ts';

/**
 * Returns the packages sorted by name.
 * @param oldest supplies the packages that are not in the facts: beta versions, and our own .proto files
 */
export async function readRelease(
  release: string,
  oldest: readonly PackageModel[],
  clientModels: string,
): Promise<readonly PackageModel[]> {
  const byName = new Map(oldest.map((item) => [item.name, item]));
  for (const item of parseFacts(await readFile(factsFile(release), 'utf8')))
    byName.set(item.name, addDescriptions(item, byName.get(item.name), clientModels));
  return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}
