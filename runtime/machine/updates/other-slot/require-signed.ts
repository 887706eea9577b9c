/**
 * Checks the signature (Authenticode) of the other slot's kernel image. Anyone with the disk can replace that
 * file, so under Secure Boot its root hash counts only if the firmware would start it.
 */

import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readdirSync } from '../../../base/host/files.ts';
import { askSecureBoot, isSecureBootOff } from '../boot-loader/secure-boot.ts';
import { readSignedContent } from '../boot-loader/signed-data.ts';
import { headerPointerOffset, readingFile } from '../kernel-image.ts';

/** Offsets from the PE header. The signature covers everything before itself, except these two fields. */
const [checksumOffset, tableOffset] = [88, 168];
const [signatureHeaderBytes, maxSignatureBytes] = [8, 64 * 1024];

/** @param variables where efivarfs is mounted */
export async function requireSigned(kernelImage: string, variables: string): Promise<void> {
  // Boards such as the Raspberry Pi have no variables.
  if (!existsSync(variables) || readdirSync(variables).length === 0 || isSecureBootOff(variables)) return;
  const program = await readSigner(kernelImage).catch(() => null);
  if (program === null || askSecureBoot(variables, program) !== 'accepted')
    throw new Error(`Secure Boot does not accept ${kernelImage}`);
}

/** Returns null if the signature is not that of this file. */
async function readSigner(file: string) {
  const { ranges, signature } = readingFile(file, (read) => {
    const header = read(headerPointerOffset, 4).readUInt32LE();
    const table = read(header + tableOffset, 8);
    const [at, size] = [table.readUInt32LE(), Math.min(table.readUInt32LE(4), maxSignatureBytes)];
    return {
      signature: readSignedContent(read(at, size).subarray(signatureHeaderBytes)),
      ranges: [
        { start: 0, end: header + checksumOffset - 1 },
        { start: header + checksumOffset + 4, end: header + tableOffset - 1 },
        { start: header + tableOffset + 8, end: at - 1 },
      ],
    };
  });
  const hash = createHash('sha256');
  for (const range of ranges) for await (const piece of createReadStream(file, range)) hash.update(piece);
  const digest = hash.digest();
  if (!signature.isValid || !digest.equals(signature.content.whole.subarray(-digest.length))) return null;
  return { certificate: signature.certificate.raw.toString('base64'), digest: digest.toString('hex') };
}
