/**
 * The enrolment secret as a TLS pre-shared key. In the handshake, both sides prove that they know the secret.
 * The secret itself is never sent.
 */
import { hkdfSync, scryptSync } from 'node:crypto';

export interface SecretKeys {
  /** Both sides of an enrolment prove that they have this key. */
  readonly preSharedKey: Buffer;
  /** Names the secret, without revealing any part of it. */
  readonly identity: string;
}

/** The identity for the secret of the cluster with this name. */
export function secretIdentity(clusterName: string): string {
  return `trivet/${clusterName}`;
}

/**
 * The cost of scrypt. The derivation takes about 50 ms on a PC and half a second on a small board. Usually a
 * node does this only once, when it starts.
 */
const scryptCost = { N: 16384, r: 8, p: 1 };

/**
 * Derives the keys. Scrypt makes it slow to guess the secret from a recorded handshake. The cluster's name is
 * the salt, so that two clusters with the same secret have different keys.
 */
export function deriveSecretKeys(clusterName: string, secret: string): SecretKeys {
  const master = scryptSync(secret, secretIdentity(clusterName), 32, scryptCost);
  const derive = (purpose: string): Buffer => Buffer.from(hkdfSync('sha256', master, '', purpose, 32));
  return {
    preSharedKey: derive('trivet enrolment psk v1'),
    identity: secretIdentity(clusterName),
  };
}

/**
 * The only TLS 1.2 cipher suite for enrolment. It has forward secrecy: if the secret becomes known later,
 * recorded sessions stay unreadable.
 */
export const enrolmentCipher = 'ECDHE-PSK-CHACHA20-POLY1305';
