/** Creates the membership of a blank machine when it starts a cluster, or when a member admits it. */

import { randomBytes } from '../../base/host/random.ts';
import type { CertificateThread } from '../certificates/thread.ts';
import type { EnrolAnswer } from '../enrolment/enrolment.ts';
import type { Identity } from '../identity.ts';
import { createSealingKey } from '../keys/sealing-key.ts';
import type { Membership } from '../members/membership.ts';
import type { Voucher } from '../vouchers/format/voucher.ts';
import { createCharter, signCharter } from '../vouchers/proof.ts';

/**
 * Creates a new cluster: its id, its CA, and the founder's certificate. Nothing is stored yet.
 * @param voucher the founder's voucher
 */
export async function foundCluster(
  clusterName: string,
  identity: Identity,
  voucher: Voucher | null,
  certificates: CertificateThread,
): Promise<Membership> {
  const clusterId = randomBytes(8).toString('hex');
  const authority = await certificates.run('createCertificateAuthority', clusterName, clusterId);
  const peer = { clusterId, nodeId: identity.id };
  const certificate = await certificates.run('issueNodeCertificate', authority, peer, identity.publicKey, 0);
  const caCertificate = authority.certificate;
  const cluster = { name: clusterName, id: clusterId, bundle: caCertificate };
  const own = createCharter(cluster);
  const charter = voucher === null ? own : { ...own, charter: signCharter(own.charter, voucher, cluster) };
  const membership = enrolledMembership(identity, { clusterId, certificate, caCertificate });
  return { ...membership, authority, charter, newSealingKey: createSealingKey() };
}

/** Makes the membership from a member's answer to enrolment. */
export function enrolledMembership(
  { id: nodeId, privateKey }: Identity,
  { clusterId, certificate, caCertificate }: Pick<EnrolAnswer, 'clusterId' | 'certificate' | 'caCertificate'>,
): Membership {
  const credentials = { clusterId, nodeId, privateKey, certificate, caCertificate };
  return { credentials, authority: null, charter: null, newSealingKey: null };
}
