/**
 * Types for signing certificates: the function that signs with a CA's key, its input, and the contents of a
 * certificate request.
 */

export interface RequestContents {
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
}

export interface SigningOrder {
  /** PKCS#10 in PEM. Its own signature has been verified. */
  readonly request: string;
  /** The key usages, with their names in the API: `client auth`, `server auth`, `digital signature`, … */
  readonly usages: readonly string[];
  readonly validSeconds: number;
}

/** The signer will never sign this request, so it is not tried again. The message says why. */
export class SigningRefused extends Error {}

/**
 * @returns the certificate and its intermediate certificates, in PEM
 * @throws SigningRefused
 */
export type CertificateSigner = (order: SigningOrder) => Promise<string>;
