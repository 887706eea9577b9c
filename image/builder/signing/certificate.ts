/**
 * Makes the X.509 certificates of Secure Boot keys. They are self-signed, because firmware stores single
 * certificates and no chains.
 */
import { createHash, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
// @peculiar/x509 needs this module to be loaded first, for its dependency injection.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

const algorithm = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' } as const;

export interface CertificateOptions {
  /** The name that a firmware's menu shows. */
  readonly name: string;
  /** An RSA key. */
  readonly privateKey: KeyObject;
  readonly notBefore: Date;
  readonly notAfter: Date;
}

/**
 * Makes a self-signed certificate. The same options give the same certificate, because the serial number is
 * derived from the key.
 */
export async function makeCertificate(options: CertificateOptions): Promise<X509Certificate> {
  const { name, privateKey, notBefore, notAfter } = options;
  const publicKey = createPublicKey(privateKey);
  const digest = createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest();
  // Clear the first bit, because a serial number must be positive. Set the second, so that the first byte is
  // never zero.
  digest[0] = (digest[0]! & 0x7f) | 0x40;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: digest.subarray(0, 16).toString('hex'),
    name: `CN=${name}`,
    notBefore,
    notAfter,
    signingAlgorithm: algorithm,
    keys: {
      privateKey: privateKey.toCryptoKey(algorithm, false, ['sign']),
      publicKey: publicKey.toCryptoKey(algorithm, true, ['verify']),
    },
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyCertSign, true),
    ],
  });
  return new X509Certificate(Buffer.from(certificate.rawData));
}
