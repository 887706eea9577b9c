/**
 * Authenticates members by their certificates. The cluster's own CA issues them, and each one names the
 * cluster and the node in a URI. TLS proves that the peer has the key; this file checks the certificate.
 * The validity periods of certificates are ignored, because a device without a clock must still reach its
 * peers (docs/decisions/identity.md).
 */
import { createHash, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import type { NodeId } from '../raft/types.ts';

/**
 * The keys and certificates of a member, in PEM. They are read for every connection, because a renewal
 * replaces the properties of this object.
 */
export interface Credentials {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly privateKey: string;
  /**
   * The node's certificate. While the CA is being replaced, it is followed by the cross-certificate, in which
   * the old CA certifies the new CA.
   */
  readonly certificate: string;
  /** The cluster's CA. While the CA is being replaced, this contains both CAs, the new one first. */
  readonly caCertificate: string;
}

export interface PeerIdentity {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

/** A peer whose certificate was checked. */
export interface ProvedPeer extends PeerIdentity {
  /**
   * The time at which the certificate was issued, in seconds on the cluster's clock
   * (cluster/cluster-clock.ts), which is not Unix time.
   */
  readonly issuedAt: number;
}

export type TrustOutcome =
  | { readonly kind: 'trusted'; readonly peer: ProvedPeer }
  | {
      readonly kind: 'untrusted';
      readonly reason: string;
      /**
       * The peer's node ID, if its certificate names this cluster but comes from a CA that this node does not
       * know; else null. The ID is reliable, because the peer has proved that it has the node's key.
       */
      readonly underOtherAuthority: NodeId | null;
    };

/** The URI in a node's certificate that names the node. */
export function nodeUri(peer: PeerIdentity): string {
  return `trivet://${peer.clusterId}/node/${peer.nodeId}`;
}

/**
 * The URI in a certificate that says when it was issued, in seconds on the cluster's clock. That clock does
 * not depend on wall clocks.
 */
export function issuedUri(clusterId: string, seconds: number): string {
  return `trivet://${clusterId}/issued/${seconds}`;
}

/**
 * The time at which a certificate was issued, in seconds of the cluster's clock; 0 if the certificate does
 * not name it.
 */
export function issuedAtOf(certificate: X509Certificate): number {
  return Number(
    /URI:trivet:\/\/[0-9a-f]{16}\/issued\/(\d{1,12})(?:$|, )/.exec(certificate.subjectAltName ?? '')?.[1] ??
      0,
  );
}

/** Splits a PEM bundle into its certificates, in order. */
export function splitBundle(bundle: string): string[] {
  return bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g) ?? [];
}

/** Whether `ca` has issued the certificate. */
export function isIssuedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  return certificate.checkIssued(ca) && certificate.verify(ca.publicKey);
}

/**
 * Whether a CA of this cluster has issued the certificate. If the CA is new to this node, the peer must also
 * show the certificate in which the previous CA certifies the new one.
 */
function isFromCluster(certificate: X509Certificate, own: Credentials): boolean {
  const authorities = splitBundle(own.caCertificate).map((pem) => new X509Certificate(pem));
  const isTrusted = (each: X509Certificate): boolean => authorities.some((ca) => isIssuedBy(each, ca));
  if (isTrusted(certificate)) return true;
  const issuer = certificate.issuerCertificate;
  return issuer?.ca === true && isIssuedBy(certificate, issuer) && isTrusted(issuer);
}

/** The SHA-256 of a public key in DER (SPKI), as 64 hexadecimal digits. The key may be in PEM. */
export function fingerprintOf(publicKey: KeyObject | string): string {
  const key = typeof publicKey === 'string' ? createPublicKey(publicKey) : publicKey;
  return createHash('sha256')
    .update(key.export({ format: 'der', type: 'spki' }))
    .digest('hex');
}

/** The id of a node: the first 16 digits of the fingerprint of its public key. The key may be in PEM. */
export function nodeIdOf(publicKey: KeyObject | string): NodeId {
  return fingerprintOf(publicKey).slice(0, 16) as NodeId;
}

/**
 * Checks that a CA of this cluster has issued a peer's certificate. The certificate must also name this
 * cluster, and its node ID must match its key.
 */
export function validateCertificate(
  certificate: X509Certificate | undefined,
  own: Credentials,
): TrustOutcome {
  if (certificate === undefined) return untrusted('it showed no certificate');
  const match = /(?:^|, )URI:trivet:\/\/([0-9a-f]{16})\/node\/([0-9a-f]{16})(?:$|, )/.exec(
    certificate.subjectAltName ?? '',
  );
  const [, clusterId, named] = match ?? [];
  // With a stolen CA key, an attacker can put any node's name into a certificate, but does not have that
  // node's own key.
  const isOwnName = named !== undefined && nodeIdOf(certificate.publicKey) === named;
  if (!isFromCluster(certificate, own)) {
    const proved = isOwnName && clusterId === own.clusterId ? (named as NodeId) : null;
    return untrusted('its certificate is not from the CA of this cluster', proved);
  }
  if (clusterId === undefined || named === undefined)
    return untrusted('its certificate does not name a node');
  if (clusterId !== own.clusterId) return untrusted(`it belongs to another cluster, ${clusterId}`);
  if (!isOwnName) return untrusted('its certificate names a node that has another key');
  const peer = { clusterId, nodeId: named as NodeId, issuedAt: issuedAtOf(certificate) };
  return { kind: 'trusted', peer };
}

function untrusted(reason: string, underOtherAuthority: NodeId | null = null): TrustOutcome {
  return { kind: 'untrusted', reason, underOtherAuthority };
}
