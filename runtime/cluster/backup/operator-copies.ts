/**
 * Encrypts the password of a repository for an operator's P-256 key: ECDH with a new key, HKDF, and AES-GCM.
 */
import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync, type KeyObject } from 'node:crypto';
import { generateKeyPairSync } from '../../base/host/random.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';

const purpose = 'trivet password of a backup repository v1';
const encoding = { format: 'der', type: 'spki' } as const;

/** @param operatorKey as in the `operators` of a configuration */
export function sealForOperator(password: string, operatorKey: string): string {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const sender = publicKey.export(encoding).toString('base64');
  const sealed = sealText(password, sharedKey(privateKey, operatorKey, sender));
  return `${sender}.${Buffer.from(sealed).toString('base64')}`;
}

/** Returns the password; null if no copy is for this key, which is in PEM. */
export function openAsOperator(copies: readonly string[], privateKey: string): string | null {
  for (const [sender = '', sealed = ''] of copies.map((copy) => copy.split('.'))) {
    try {
      const key = sharedKey(createPrivateKey(privateKey), sender, sender);
      return openSealedText(Buffer.from(sealed, 'base64'), key);
    } catch {
      // This copy is for another operator.
    }
  }
  return null;
}

function sharedKey(privateKey: KeyObject, other: string, sender: string): Buffer {
  const publicKey = createPublicKey({ ...encoding, key: Buffer.from(other, 'base64') });
  return Buffer.from(hkdfSync('sha256', diffieHellman({ privateKey, publicKey }), sender, purpose, 32));
}
