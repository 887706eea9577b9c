/** Checks a setting that holds the CA of a private server. */
import * as crypto from 'node:crypto';
import { orNull } from '../../base/or-null.ts';

export function validateCa(setting: string): (text: string) => string | null {
  return (text) =>
    text === '' || isCertificate(text)
      ? null
      : `must be a certificate in PEM, without a key; --set ${setting}=@FILE reads it from a file`;
}

export function isCertificate(text: string): boolean {
  return orNull(() => new crypto.X509Certificate(text)) !== null && !text.includes('PRIVATE KEY');
}
