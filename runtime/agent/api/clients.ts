/**
 * Decides which client certificates the Kubernetes API accepts, and whom they identify: the team's operators
 * and colleagues, nodes of the cluster, and others with a certificate from the cluster's CA.
 */

import { X509Certificate } from 'node:crypto';
import { keyId, readKubeconfigClaim } from '../../cluster/team/kubeconfig-key.ts';
import { colleagueGroup, isRevokedColleague, type Team } from '../../config/team.ts';
import { viewersGroup } from '../../config/viewers-group.ts';
import { groups, type UserInfo } from '../../kubernetes/api/user.ts';
import type { CertificateTrust } from '../../kubernetes/apiserver/authentication/client-certificate.ts';
import { userOfCertificate } from '../../kubernetes/apiserver/authentication/client-certificate.ts';
import { type Credentials, splitBundle, validateCertificate } from '../../peers/trust.ts';

export function clientTrust({ caCertificate }: Credentials, team: Team): CertificateTrust {
  return {
    authorities: splitBundle(caCertificate).map((pem) => new X509Certificate(pem)),
    refuses: (leaf) => whyRevoked(team, leaf),
  };
}

/** The certificate of a removed operator or colleague stays valid, so the team decides. Null accepts it. */
export function whyRevoked(team: Team, leaf: X509Certificate): string | null {
  const { name = '', groups: claimed = [] } = userOfCertificate(leaf) ?? {};
  if (isRevokedColleague(team, name)) return `the access of ${name} was revoked`;
  const isMaster = claimed.includes(groups.masters);
  if (!isMaster && !claimed.includes(viewersGroup)) return null;
  const publicKey = leaf.publicKey.export({ format: 'der', type: 'spki' }).toString('base64');
  const claim = readKubeconfigClaim(leaf);
  const id = keyId(publicKey);
  // A record from before the kubeconfig cannot list it. A node without a quorum may have no later one.
  if (claim && team.serial >= claim.serial && !team.kubeconfigs?.some((row) => row.id === id))
    return `the kubeconfig ${id} was revoked`;
  const role = team.operators.find(({ key }) =>
    claim ? keyId(key) === claim.owner : key === publicKey,
  )?.role;
  if (role === undefined) return 'its key is not that of an operator';
  return isMaster && role !== 'full' ? 'its key is not that of a full operator' : null;
}

/** Adds the group of a colleague, to which further roles can be bound. */
export function withColleagueGroup({ colleagues }: Team, user: UserInfo): UserInfo {
  const name = colleagues.find((colleague) => colleague.user === user.name)?.name;
  return name === undefined ? user : { ...user, groups: [...user.groups, colleagueGroup(name)] };
}

/** Returns the ID of the node that the certificate belongs to; null if it is not a node's certificate. */
export function nodeIdOfClient(certificate: X509Certificate | undefined, own: Credentials): string | null {
  const outcome = validateCertificate(certificate, own);
  return outcome.kind === 'trusted' ? outcome.peer.nodeId : null;
}

export function nodeUser(name: string): UserInfo {
  return { name: `system:node:${name}`, uid: '', groups: [groups.nodes, groups.authenticated], extra: {} };
}
