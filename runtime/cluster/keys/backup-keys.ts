/**
 * Seals the keys of the Kubernetes API for a backup, with a key that is derived from the enrolment secret. So
 * whoever only makes a backup reads no Secret. A machine with the enrolment secret of the old cluster can
 * restore the keys. A second copy is sealed with a password, for the operators.
 * A backup never contains the cluster's CA.
 */
import { hkdfSync } from 'node:crypto';
import type { SecretKeys } from '../../peers/secret.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import { type ApiKeys, apiKeysSchema } from './api-keys.ts';

const purpose = 'trivet keys of the Kubernetes API in a backup v1';

/** Returns the sealed keys in Base64. */
export function sealForBackup(keys: ApiKeys, secret: SecretKeys | string): string {
  return Buffer.from(sealText(JSON.stringify(keys), keyFor(secret))).toString('base64');
}

/** The inverse of `sealForBackup`; null if another secret was used or the text was changed. */
export function openFromBackup(sealed: string, secret: SecretKeys | string): ApiKeys | null {
  try {
    return apiKeysSchema.parse(JSON.parse(openSealedText(Buffer.from(sealed, 'base64'), keyFor(secret))));
  } catch {
    return null;
  }
}

/** Returns the key that encrypts the backup files of a site without operators, in Base64. */
export function siteKeyOf({ preSharedKey }: SecretKeys): string {
  return Buffer.from(hkdfSync('sha256', preSharedKey, '', 'trivet backup file v1', 32)).toString('base64');
}

/** @param secret a text is the password of the repository that stores the backup */
function keyFor(secret: SecretKeys | string): Buffer {
  return Buffer.from(
    hkdfSync('sha256', typeof secret === 'string' ? secret : secret.preSharedKey, '', purpose, 32),
  );
}
