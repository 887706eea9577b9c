/** SHA256SUMS, in the format of `sha256sum`, and its signature. */

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { publicKeyFile } from '../signing/key-files.ts';
import type { Signer } from '../signing/signer.ts';
import { writeAtomically } from './write-atomically.ts';
import { sha256OfFile } from './write-disk.ts';

export const sumsName = 'SHA256SUMS';
export const signatureName = `${sumsName}.sig`;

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

/**
 * Writes SHA256SUMS, its signature and the public key. Anybody can check the signature with
 * `openssl pkeyutl -verify -pubin -inkey image.pub -rawin -in SHA256SUMS -sigfile SHA256SUMS.sig`
 */
export async function signSums(
  directory: string,
  files: readonly string[],
  known: Readonly<Record<string, string>>,
  signer: Pick<Signer, 'publicKeyPem' | 'signFile'>,
): Promise<void> {
  await writeFile(path.join(directory, publicKeyFile), signer.publicKeyPem);
  const text = await writeSums(directory, files, known);
  await writeFile(path.join(directory, signatureName), signer.signFile(Buffer.from(text)));
}
