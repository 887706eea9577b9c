/**
 * A member's credentials. Certificates are replaced in place, so all code that holds this object sees the new
 * certificates. Derived values that are read often are computed only once for each certificate.
 */
import { X509Certificate } from 'node:crypto';
import { caHashOf } from '../../peers/token.ts';
import { type Credentials, isIssuedBy, issuedAtOf, splitBundle } from '../../peers/trust.ts';
import { hashOfBundle } from './authority.ts';

export type RenewedCertificates = Pick<Credentials, 'certificate' | 'caCertificate'>;

interface Facts {
  readonly issuedAt: number;
  readonly authority: string;
  readonly bundleHash: string;
}

export class RenewableCredentials implements Credentials {
  readonly clusterId: Credentials['clusterId'];
  readonly nodeId: Credentials['nodeId'];
  readonly privateKey: string;
  #renewed: RenewedCertificates;
  #facts: Facts;

  /** Throws if a certificate cannot be read. */
  constructor(credentials: Credentials) {
    this.clusterId = credentials.clusterId;
    this.nodeId = credentials.nodeId;
    this.privateKey = credentials.privateKey;
    this.#facts = factsOf(credentials);
    this.#renewed = credentials;
  }

  get certificate(): string {
    return this.#renewed.certificate;
  }

  get caCertificate(): string {
    return this.#renewed.caCertificate;
  }

  /**
   * When the certificate was issued, in seconds on the cluster's clock (see `cluster-clock.ts`), which is not
   * Unix time.
   */
  get issuedAt(): number {
    return this.#facts.issuedAt;
  }

  /** A prefix of the signing CA's hash; empty if that CA is no longer known. */
  get authority(): string {
    return this.#facts.authority;
  }

  /** The hash of all known CAs. */
  get bundleHash(): string {
    return this.#facts.bundleHash;
  }

  /** Throws if a certificate cannot be read, and then changes nothing. */
  replace(renewed: RenewedCertificates): void {
    this.#facts = factsOf(renewed);
    this.#renewed = renewed;
  }
}

function factsOf({ certificate, caCertificate }: RenewedCertificates): Facts {
  const own = new X509Certificate(certificate);
  const issuer = splitBundle(caCertificate).find((ca) => isIssuedBy(own, new X509Certificate(ca)));
  return {
    issuedAt: issuedAtOf(own),
    authority: issuer === undefined ? '' : caHashOf(issuer),
    bundleHash: hashOfBundle(caCertificate),
  };
}
