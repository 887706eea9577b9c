/** SHA256SUMS, in the format of `sha256sum`. */
import path from 'node:path';
import { writeAtomically } from './write-atomically.ts';
import { sha256OfFile } from './write-disk.ts';

export const sumsName = 'SHA256SUMS';

/**
 * Writes SHA256SUMS with the digests of the named files in the directory.
 * @param known digests that are known already, by file name, in lower-case hexadecimal.
 * @returns the text of the file.
 */
export async function writeSums(
  directory: string,
  files: readonly string[],
  known: Readonly<Record<string, string>> = {},
): Promise<string> {
  const lines: string[] = [];
  for (const name of [...files].sort())
    lines.push(`${known[name] ?? (await sha256OfFile(path.join(directory, name)))}  ${name}\n`);
  const text = lines.join('');
  await writeAtomically(path.join(directory, sumsName), (file) => file.writeFile(text));
  return text;
}

/** Returns the digests by file name. Lines in another format are ignored. */
export function parseSums(text: string): ReadonlyMap<string, string> {
  const lines = text.matchAll(/^([0-9a-f]{64}) [ *](.+)$/gm);
  return new Map([...lines].map(([, digest = '', name = '']) => [name, digest]));
}
