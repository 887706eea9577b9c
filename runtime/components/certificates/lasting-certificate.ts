/** Signs the certificates of generated Secrets (../manifests/apply/generated) on `signing.ts`'s thread. */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import { isIP } from 'node:net';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { lastingDates } from '../../config/lasting-dates.ts';
import { type KeyPair, onlyCertificates } from './tls-secret.ts';

export interface CertificateOrder {
  readonly key: string;
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly isAuthority: boolean;
  /** Null: the certificate signs itself. */
  readonly issuer: KeyPair | null;
}

export type SignLasting = typeof signLasting;

/** The dates are fixed, because clocks can be wrong, and few programs load a renewed certificate. */
export async function signLasting({
  key,
  commonName,
  hosts,
  isAuthority,
  issuer,
}: CertificateOrder): Promise<string> {
  const publicKey = new x509.PublicKey(createPublicKey(key).export({ type: 'spki', format: 'der' }));
  const parent = issuer && new x509.X509Certificate(onlyCertificates(issuer.chain));
  const parentId = parent?.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const signingAlgorithm = { ...(parent?.publicKey ?? publicKey).algorithm, hash: 'SHA-256' };
  const subject = [{ CN: [commonName] }];
  const { digitalSignature, keyEncipherment, keyCertSign, cRLSign } = x509.KeyUsageFlags;
  const ofKey = publicKey.algorithm.name.startsWith('RSA') ? keyEncipherment : 0;
  const names = hosts.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }) as const);
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: parent?.subjectName ?? subject,
    ...lastingDates,
    signingAlgorithm,
    publicKey,
    signingKey: createPrivateKey(issuer?.key ?? key).toCryptoKey(signingAlgorithm, false, ['sign']),
    extensions: [
      new x509.BasicConstraintsExtension(isAuthority, undefined, true),
      new x509.KeyUsagesExtension(digitalSignature | ofKey | (isAuthority ? keyCertSign | cRLSign : 0), true),
      new x509.ExtendedKeyUsageExtension([
        x509.ExtendedKeyUsage.serverAuth,
        x509.ExtendedKeyUsage.clientAuth,
      ]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ...(parentId ? [new x509.AuthorityKeyIdentifierExtension(parentId)] : []),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return `${certificate.toString('pem').trim()}\n`;
}
