/** Reads and makes TLS Secrets, and tells the addon's own from those of users. Pure. */

import { createPrivateKey, hash, X509Certificate } from 'node:crypto';
import { oncePerObject } from '../../base/once-per-object.ts';
import type { ApiObject, ObjectLike, ObjectMetadata } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Secret } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { splitBundle } from '../../peers/trust.ts';

/** Both in PEM. */
export interface KeyPair {
  readonly chain: string;
  readonly key: string;
}

/** Both in milliseconds since 1970. */
export interface Validity {
  readonly notBefore: number;
  readonly notAfter: number;
}

export interface SecretFacts {
  /** `user`: somebody else wrote the certificate, so the addon never replaces it. */
  readonly owner: 'addon' | 'user' | 'nobody';
  /** The URL of an ACME server, or the result of `siteIssuer`. */
  readonly issuer: string;
  /** Whether the Secret is the addon's, and has `renewAnnotation`. */
  readonly isRenewalAsked?: boolean;
  /** Null if the certificate is missing or broken, or does not match the key. */
  readonly certificate: (Validity & { readonly hosts: readonly string[]; readonly isCa: boolean }) | null;
}

export const tlsType = 'kubernetes.io/tls';
const issuerAnnotation = 'trivet/issued-by';
/** Shows whether a user has replaced the certificate and left the annotations. */
const digestAnnotation = 'trivet/certificate-digest';
/** A user sets it to any value. The next write removes it. */
const renewAnnotation = 'trivet/renew';

export function readSecret(secret: ObjectLike<Secret> | null): SecretFacts {
  return secret === null ? parseSecret(null) : parseOnce(secret);
}

/** Parsing a key takes milliseconds. */
const parseOnce = oncePerObject<ApiObject, SecretFacts>(parseSecret);

function parseSecret(secret: ObjectLike<Secret> | null): SecretFacts {
  const pair = pairIn(secret);
  const certificate = readPair(pair);
  const issuer = secret?.metadata.annotations?.[issuerAnnotation] ?? '';
  const isUnchanged = (secret?.metadata.annotations?.[digestAnnotation] ?? '') === hash('sha256', pair.chain);
  const isRenewalAsked = renewAnnotation in (secret?.metadata.annotations ?? {});
  if (issuer !== '' && isUnchanged) return { owner: 'addon', issuer, certificate, isRenewalAsked };
  return { owner: pair.chain + pair.key === '' ? 'nobody' : 'user', issuer: '', certificate };
}

export function pairIn(secret: ObjectLike<Secret> | null): KeyPair {
  const read = (name: string): string => Buffer.from(secret?.data?.[name] ?? '', 'base64').toString();
  return { chain: read('tls.crt'), key: read('tls.key') };
}

/**
 * Use this for every chain that is passed on, because a user's file may have the key beside the certificates.
 */
export function onlyCertificates(chain: string): string {
  return splitBundle(chain)
    .map((certificate) => `${certificate.trim()}\n`)
    .join('');
}

export function readPair({ chain, key }: KeyPair): SecretFacts['certificate'] {
  try {
    const leaf = new X509Certificate(chain);
    if (!leaf.checkPrivateKey(createPrivateKey(key))) return null;
    return {
      notBefore: leaf.validFromDate.getTime(),
      notAfter: leaf.validToDate.getTime(),
      hosts: (leaf.subjectAltName ?? '')
        .split(', ')
        .map((name) => name.replace(/^(DNS|IP Address):/, ''))
        .sort(),
      isCa: leaf.ca,
    };
  } catch {
    return null;
  }
}

/** Changes with the CA, so that a new CA signs all certificates again. */
export function siteIssuer(authority: KeyPair): string {
  return `site-${hash('sha256', authority.chain).slice(0, 16)}`;
}

/** Keeps the other fields of `before`. Its resource version makes the write fail if it is outdated. */
export function filledSecret(
  before: { readonly metadata: ObjectMetadata } & Pick<Secret, 'data'>,
  pair: KeyPair,
  issuer: string,
): ApiObject {
  const { metadata } = before;
  const { [renewAnnotation]: _, ...annotations } = metadata.annotations ?? {};
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: tlsType,
    metadata: {
      ...metadata,
      labels: { 'app.kubernetes.io/managed-by': 'trivet', ...metadata.labels },
      annotations: {
        ...annotations,
        [issuerAnnotation]: issuer,
        [digestAnnotation]: hash('sha256', pair.chain),
      },
    },
    data: { ...before.data, 'tls.crt': encode(pair.chain), 'tls.key': encode(pair.key) },
  };
}
