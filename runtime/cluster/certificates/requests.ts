/**
 * Signs certificates with the cluster's CA: for the API server of each node, and for approved
 * CertificateSigningRequests. `issueRequestedCertificate` limits their content: no such certificate makes its
 * holder a member of the cluster or an administrator. (pkg/controller/certificates/authority/policies.go)
 */

import type { ValidParams } from '../../admin/methods.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { readAuthority } from '../members/roster.ts';
import { apiServiceAddress } from './api-names.ts';

/** Certificates are valid from this long before they are issued, because clocks differ a little. */
const backdateMilliseconds = 300_000;

/**
 * Runs on a node with the sealing key. Throws `RpcError`, with the code `refused` if the cluster never gives
 * such a certificate.
 * @param requester the member that sent the request
 * @param nowMilliseconds milliseconds since 1970, by the clocks of most members
 * @returns the certificate in PEM
 */
export async function certifyRequest(
  { sealing, replica, certificates, ranges, log }: MemberContext,
  { request, usages, validSeconds }: ValidParams<'certificate'>,
  requester: NodeId,
  nowMilliseconds: number,
): Promise<{ readonly certificate: string }> {
  const authority = sealing.key && readAuthority(replica.machine.view, sealing.key);
  if (!authority) throw new RpcError('notReady', 'This node has no copy of the CA yet: try again.');
  const validity = {
    notBefore: new Date(nowMilliseconds - backdateMilliseconds),
    notAfter: new Date(nowMilliseconds + validSeconds * 1_000),
  };
  const outcome = await certificates.run(
    'issueRequestedCertificate',
    authority,
    request,
    usages,
    validity,
    requester,
    apiServiceAddress(ranges.latest?.services ?? null),
  );
  if (outcome.kind === 'refused') throw new RpcError('refused', outcome.reason);
  log.info({ subject: outcome.subject, usages }, 'a certificate was signed for the Kubernetes API');
  return { certificate: outcome.certificate };
}
