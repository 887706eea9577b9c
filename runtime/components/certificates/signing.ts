/**
 * Makes the keys, certificates and requests of the site, all in PEM. Runs on a thread that ends when idle.
 */
import { createPrivateKey, KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
// The dependency container of the certificate library needs this import once, before the library is loaded.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { webcrypto } from '../../base/host/async-crypto.ts';
import { randomBytes } from '../../base/host/random.ts';
import { lastingDates } from '../../config/lasting-dates.ts';
import { type KeyPair, onlyCertificates, type Validity } from './tls-secret.ts';

export { signLasting } from './lasting-certificate.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** The dates are fixed, so that the CA is valid even if the clock is wrong when it is made. */
export async function createAuthority(clusterName: string): Promise<KeyPair> {
  const { keys, key } = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [`Trivet site CA ${randomBytes(4).toString('hex')}`] }, { O: [clusterName] }],
    ...lastingDates,
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { key, chain: `${certificate.toString('pem').trim()}\n` };
}

/** The CA may be the user's own, with an RSA or ECDSA key. An intermediate CA is appended to the chain. */
export async function issue(
  authority: KeyPair,
  hosts: readonly string[],
  validity: Validity,
): Promise<KeyPair> {
  const { keys, key } = await newKeys();
  const issuers = onlyCertificates(authority.chain);
  const issuer = new x509.X509Certificate(issuers);
  const signingAlgorithm = { ...issuer.publicKey.algorithm, hash: 'SHA-256' };
  const issuerId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [hosts.find((host) => host.length <= 64) ?? 'Trivet ingress'] }],
    issuer: issuer.subjectName,
    notBefore: new Date(validity.notBefore),
    notAfter: new Date(validity.notAfter),
    signingAlgorithm,
    publicKey: keys.publicKey,
    signingKey: createPrivateKey(authority.key).toCryptoKey(signingAlgorithm, false, ['sign']),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      ...(issuerId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(issuerId)]),
      namesOf(hosts),
    ],
  });
  return {
    key,
    chain: `${certificate.toString('pem').trim()}\n${issuer.subject === issuer.issuer ? '' : issuers}`,
  };
}

/** `request` is PKCS #10 in base64url, as ACME needs it. */
export async function createRequest(hosts: readonly string[]): Promise<{ key: string; request: string }> {
  const { keys, key } = await newKeys();
  const extensions = [namesOf(hosts)];
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    keys,
    signingAlgorithm: algorithm,
    extensions,
  });
  return { key, request: Buffer.from(request.rawData).toString('base64url') };
}

/** Returns the name of a certificate in RFC 9773, 4.1. Null if it does not name the key of its CA. */
export async function renewalId(chain: string): Promise<string | null> {
  const leaf = new x509.X509Certificate(onlyCertificates(chain));
  const keyId = leaf.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId;
  // The serial number has the bytes of DER, where a positive number starts with a zero bit.
  const serial = leaf.serialNumber.replace(/^[89a-f]/i, '00$&');
  return keyId ? [keyId, serial].map((hex) => Buffer.from(hex, 'hex').toString('base64url')).join('.') : null;
}

function namesOf(hosts: readonly string[]): x509.Extension {
  return new x509.SubjectAlternativeNameExtension(
    hosts.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value })),
  );
}

async function newKeys() {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  return { keys, key: KeyObject.from(keys.privateKey).export({ format: 'pem', type: 'pkcs8' }).toString() };
}
