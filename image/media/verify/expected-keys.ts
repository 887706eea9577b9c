/**
 * Chooses the keys with which an image must be signed: the keys that the user specifies or, by default, the
 * keys in the image and in the files beside it.
 */
import type { X509Certificate } from 'node:crypto';
import path from 'node:path';
import { developmentKeys } from '../../builder/signing/development-keys.ts';
import { readEnrolmentFile } from '../../builder/signing/enrolment.ts';
import { publicKeyFile, readCertificate, readPublicKey } from '../../builder/signing/key-files.ts';
import type { BootPartition } from '../inspect/boot-partition.ts';
import { type ImageFile, readOptional } from '../inspect/image-file.ts';

export interface KeySource {
  /** A directory with keys. The public halves are enough. */
  readonly keysDirectory: string | null;
  /**
   * The file with the public key for SHA256SUMS and updates. This key is not used to check the boot programs.
   */
  readonly publicKeyFile: string | null;
}

export interface ExpectedKey<Key> {
  readonly key: Key;
  /** Names the key in messages, after "signed by", and says how far it can be trusted. */
  readonly trust: string;
}

const byDevelopment =
  'the development keys, which everybody has: the signature proves nothing about who built the image';

/**
 * Returns null when there is no key at all.
 * @throws BuildError `keys` when a key that the user names cannot be read.
 */
export async function expectedPublicKey(
  image: Pick<ImageFile, 'directory'>,
  source: KeySource,
): Promise<ExpectedKey<string> | null> {
  const named =
    source.publicKeyFile ??
    (source.keysDirectory === null ? null : path.join(source.keysDirectory, publicKeyFile));
  if (named !== null) return { key: await readPublicKey(named), trust: `the key of ${named}` };
  const beside = path.join(image.directory, publicKeyFile);
  if ((await readOptional(beside)) === null) return null;
  const key = await readPublicKey(beside);
  const isDevelopment = key === (await developmentKeys()).publicKeyPem;
  return {
    key,
    trust: isDevelopment
      ? byDevelopment
      : 'the key beside the image (give --public-key to check whose key it is)',
  };
}

/**
 * Returns null when the image has no certificate.
 * @throws BuildError `keys` when a certificate that the user names cannot be read.
 */
export async function expectedCertificate(
  boot: BootPartition,
  source: KeySource,
): Promise<ExpectedKey<X509Certificate> | null> {
  if (source.keysDirectory !== null) {
    const file = path.join(source.keysDirectory, 'db.crt');
    return { key: await readCertificate(file), trust: `the key of ${file}` };
  }
  if (boot.enrolment === null) return null;
  const key = readEnrolmentFile(boot.enrolment.db);
  const { certificate } = (await developmentKeys()).secureBoot.db;
  const isDevelopment = certificate.raw.equals(key.raw);
  return {
    key,
    trust: isDevelopment ? byDevelopment : 'the key in the image (give --keys to check whose key it is)',
  };
}
