/**
 * Signs certificates for operators with the cluster's CA. Also returns the cross certificates by which
 * operators recognize the cluster after its CA was replaced.
 */
import * as z from 'zod';
import type { OperatorCertificate, OperatorHello } from '../../admin/protocol.ts';
import { timeOf } from '../../base/clock.ts';
import { dateNow } from '../../base/host/time.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { readAuthority, readAuthorityHistory, readTrustBundle } from '../members/roster.ts';
import { isRequestedBy, keyId, kubeconfigRequest, kubeconfigUri } from '../team/kubeconfig-key.ts';
import type { KubeconfigRecorder } from '../team/kubeconfig-recorder.ts';
import { authorityId } from '../team/stored-team.ts';
import { bundleOf } from './authority.ts';

export const operatorParams = z.object({
  publicKey: z.string().max(256),
  /** Asks for a certificate for another key. */
  kubeconfig: kubeconfigRequest.optional(),
});
export type OperatorParams = z.infer<typeof operatorParams>;

export const historyAnswer = z.object({ history: z.string().max(262_144) });
const answerMilliseconds = 10_000;

/**
 * Runs on a node with the sealing key. The operator has already proved possession of the private key to the
 * node that they contacted. This node also checks that it knows the public key itself. Without
 * this second check, a person with a stolen node, even a spare, could get a certificate for any key. For the
 * same reason, the operator must have signed the key of a kubeconfig. Throws `RpcError`.
 */
export async function certifyOperator(
  { sealing, replica, settings, clusterName, clusterId, certificates, clock, log }: MemberContext,
  recorder: Pick<KubeconfigRecorder, 'record'>,
  { publicKey, kubeconfig }: OperatorParams,
): Promise<OperatorCertificate> {
  const operator = settings.now.team.operators.find(({ key }) => key === publicKey);
  if (operator === undefined)
    throw new RpcError(
      'unknownOperator',
      'The node that signs certificates knows no operator with this key: add the key with trivet operators add.',
    );
  if (kubeconfig && !isRequestedBy(publicKey, kubeconfig))
    throw new RpcError('refused', 'The operator has not signed the key of this kubeconfig.');
  const authority = sealing.key && readAuthority(replica.machine.view, sealing.key);
  if (!authority) throw new RpcError('notReady', 'This node has no copy of the CA yet: try again.');
  const { name, role } = operator;
  const sign = async (key: { readonly publicKey: string; readonly uri?: string }) => {
    const subject = { clusterId, name, isLimited: role !== 'full', ...key };
    const certificate = await certificates.run('issueOperatorCertificate', authority, subject, clock.now());
    log.warn({ operator: name, id: keyId(key.publicKey) }, 'an operator was given a certificate');
    return { clusterName, operator: name, certificate, caCertificate: bundleOf(authority) };
  };
  if (kubeconfig === undefined) return await sign({ publicKey });
  const [id, owner] = [keyId(kubeconfig.publicKey), keyId(publicKey)];
  const recorded = await recorder.record({
    id,
    owner,
    role,
    authority: authorityId(authority.certificate),
    createdAt: timeOf(dateNow()),
    label: kubeconfig.label,
  });
  const { serial, ...outcome } = recorded;
  const signed = await sign({
    publicKey: kubeconfig.publicKey,
    uri: kubeconfigUri(clusterId, { owner, serial }),
  });
  return { ...signed, kubeconfig: { id, ...outcome } };
}

/**
 * Runs on any member. A voter signs the certificate itself, other members ask the leader. Rejects with
 * `RpcError`.
 */
export async function requestOperatorCertificate(
  context: MemberContext,
  leader: NodeId | null,
  recorder: KubeconfigRecorder,
  params: OperatorParams,
): Promise<unknown> {
  const { sealing, identity, rpc } = context;
  if (sealing.key !== null || leader === identity.id) return certifyOperator(context, recorder, params);
  if (leader === null)
    throw new RpcError('unavailable', 'This node does not vote, and knows no leader to ask.');
  return rpc.request(leader, 'cluster.operatorCertificate', params, answerMilliseconds);
}

/**
 * Returns the cross certificates by which each CA of the cluster vouched for the next. A spare asks the
 * leader, because it has no copy of the datastore. Rejects with `RpcError`.
 */
export async function authorityHistory(
  { replica, rpc, identity }: MemberContext,
  leader: NodeId | null,
): Promise<OperatorHello['history']> {
  const { view } = replica.machine;
  if (readTrustBundle(view) !== null || leader === null || leader === identity.id)
    return readAuthorityHistory(view);
  return historyAnswer.parse(await rpc.request(leader, 'cluster.authorityHistory', {}, answerMilliseconds))
    .history;
}
