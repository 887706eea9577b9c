/**
 * Decides which client certificates the Kubernetes API accepts, and whom they identify: operators whose keys
 * are in the configuration, nodes of the cluster, and others with a certificate from the cluster's CA.
 */
import { X509Certificate } from 'node:crypto';
import { groups, type UserInfo } from '../../kubernetes/api/user.ts';
import type { CertificateTrust } from '../../kubernetes/apiserver/authentication/client-certificate.ts';
import { type Credentials, splitBundle, validateCertificate } from '../../peers/trust.ts';

/** @param operatorKeys in DER (SPKI) as Base64 */
export function clientTrust(
  { caCertificate }: Credentials,
  operatorKeys: ReadonlySet<string>,
): CertificateTrust {
  return {
    authorities: splitBundle(caCertificate).map((pem) => new X509Certificate(pem)),
    refuses: (leaf) => {
      const key = leaf.publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
      // The certificate of a removed operator stays valid. So check that the configuration still has the key.
      return isMasters(leaf) && !operatorKeys.has(key) ? 'its key is not that of an operator' : null;
    },
  };
}

/** Returns the ID of the node that the certificate belongs to; null if it is not a node's certificate. */
export function nodeIdOfClient(certificate: X509Certificate | undefined, own: Credentials): string | null {
  const outcome = validateCertificate(certificate, own);
  return outcome.kind === 'trusted' ? outcome.peer.nodeId : null;
}

export function nodeUser(name: string): UserInfo {
  return { name: `system:node:${name}`, uid: '', groups: [groups.nodes, groups.authenticated], extra: {} };
}

function isMasters(leaf: X509Certificate): boolean {
  const subject = leaf.toLegacyObject().subject as unknown as { readonly O?: string | readonly string[] };
  return [subject?.O ?? []].flat().includes(groups.masters);
}
