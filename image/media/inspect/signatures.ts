/** Finds out who signed the files of an image. */
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import { signatureName, sumsName } from '../../builder/disk/sums.ts';
import { readProgramSignature } from '../../builder/signing/authenticode.ts';
import { developmentKeys } from '../../builder/signing/development-keys.ts';
import { readEnrolmentFile } from '../../builder/signing/enrolment.ts';
import { fingerprintOf, isSignedBy, type KeyKind } from '../../builder/signing/image-keys.ts';
import { publicKeyFile } from '../../builder/signing/key-files.ts';
import type { BootPartition } from './boot-partition.ts';
import { type ImageFile, readOptional } from './image-file.ts';

export interface InspectedSignature {
  /** The name of a file on the boot partition, or SHA256SUMS. */
  readonly file: string;
  /** Null if the file is not signed, or if the signer cannot be determined. */
  readonly signer: string | null;
  readonly fingerprint: string | null;
  readonly isValid: boolean;
}

export async function inspectKeys(image: ImageFile, boot: BootPartition | null) {
  const development = await developmentKeys();
  const db = boot?.enrolment ? readEnrolmentFile(boot.enrolment.db) : null;
  const publicKey = (await readOptional(path.join(image.directory, publicKeyFile)))?.toString() ?? null;
  const isDevelopment =
    db === null
      ? publicKey === development.publicKeyPem
      : db.raw.equals(development.secureBoot.db.certificate.raw);
  const kind: KeyKind = isDevelopment ? 'development' : 'operator';
  return {
    /** Null when the image has no key. */
    kind: db === null && publicKey === null ? null : kind,
    /** The fingerprint of the certificate for boot programs. */
    secureBootFingerprint: db === null ? null : fingerprintOf(db),
    /** The fingerprint of the key for files and updates. */
    publicKeyFingerprint: publicKey === null ? null : fingerprintOf(publicKey),
  };
}

export async function inspectSignatures(
  image: ImageFile,
  boot: BootPartition | null,
): Promise<readonly InspectedSignature[]> {
  const programs = (boot?.programs ?? []).map(({ path: file, content }) => inspectProgram(file, content));
  const sums = await readOptional(path.join(image.directory, sumsName));
  if (sums === null) return programs;
  const publicKey = (await readOptional(path.join(image.directory, publicKeyFile)))?.toString();
  const signature = await readOptional(path.join(image.directory, signatureName));
  if (publicKey === undefined || signature === null) {
    return [...programs, { file: sumsName, signer: null, fingerprint: null, isValid: false }];
  }
  const isValid = isSignedBy(publicKey, sums, signature);
  return [
    ...programs,
    { file: sumsName, signer: publicKeyFile, fingerprint: fingerprintOf(publicKey), isValid },
  ];
}

function inspectProgram(file: string, content: Uint8Array): InspectedSignature {
  // If the signature is damaged, `trivet verify` says how.
  const signature = orNull(() => readProgramSignature(content));
  if (signature === null) return { file, signer: null, fingerprint: null, isValid: false };
  const { certificate, isValid } = signature;
  return { file, signer: certificate.subject, fingerprint: fingerprintOf(certificate), isValid };
}
