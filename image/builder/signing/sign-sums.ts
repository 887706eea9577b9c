/** Writes and signs the digests of the files that a build publishes, and adds the public key. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { sumsName, writeSums } from '../disk/sums.ts';
import { publicKeyFile } from './key-files.ts';
import type { Signer } from './signer.ts';

export const signatureName = `${sumsName}.sig`;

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
