/**
 * Reads the keys that sign and verify service account tokens. During a key rotation, several keys are valid.
 * (pkg/serviceaccount/jwt.go, openidmetadata.go)
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { algorithmOf } from './jwt.ts';

export interface SigningKey {
  readonly key: KeyObject;
  readonly keyId: string;
}

/** A public key that verifies tokens. */
export interface VerificationKey {
  readonly key: KeyObject;
  readonly keyId: string;
}

/**
 * @param pem a private key
 * @throws Error if the text is not a private key
 */
export function readSigningKey(pem: string): SigningKey {
  const key = createPrivateKey(pem);
  return { key, keyId: keyIdOf(createPublicKey(key)) };
}

/**
 * @param pems public or private keys
 * @throws Error if a text is not a key, or if tokens cannot be signed with this type of key
 */
export function readVerificationKeys(pems: readonly string[]): readonly VerificationKey[] {
  return pems.map((pem) => {
    const key = createPublicKey(pem);
    if (algorithmOf(key) === null)
      throw new Error(
        'Keys of service account tokens must be RSA keys, or ECDSA keys with the curve P-256, P-384 or P-521',
      );
    return { key, keyId: keyIdOf(key) };
  });
}

/** Returns the key with the token's key ID, or all keys if the token has no key ID. */
export function keysFor(keys: readonly VerificationKey[], keyId: string): readonly VerificationKey[] {
  return keyId === '' ? keys : keys.filter((key) => key.keyId === keyId);
}

/** A public document with which other services can verify tokens. */
export interface IssuerDocument {
  readonly path: string;
  readonly mediaType: string;
  readonly text: string;
}

/** @param jwksUri for example `https://ADDRESS:6443/openid/v1/jwks` */
export function issuerDocuments(
  issuer: string,
  jwksUri: string,
  verificationKeys: readonly VerificationKey[],
): readonly IssuerDocument[] {
  const keys = verificationKeys.map(({ key, keyId }) => {
    const { kty, crv, x, y, n, e } = key.export({ format: 'jwk' });
    const curve = kty === 'EC' ? { crv } : {};
    return { use: 'sig', kty, kid: keyId, ...curve, alg: algorithmOf(key), x, y, n, e };
  });
  const configuration = {
    issuer,
    jwks_uri: jwksUri,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: [...new Set(keys.map(({ alg }) => alg))].sort(),
  };
  const jwksMediaType = 'application/jwk-set+json';
  return [
    { path: '/openid/v1/jwks', mediaType: jwksMediaType, text: JSON.stringify({ keys }) },
    {
      path: '/.well-known/openid-configuration',
      mediaType: 'application/json',
      text: JSON.stringify(configuration),
    },
  ];
}

/** The hash of the key's DER. */
function keyIdOf(key: KeyObject): string {
  return createHash('sha256')
    .update(key.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
}
