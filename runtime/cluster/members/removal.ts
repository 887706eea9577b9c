/**
 * Removes a node for good. First the node loses its seat as a voter or standby. If the node is a voter, a
 * standby that has caught up takes its place. The voter keeps its seat while its replacement is still
 * catching up. The last voter keeps its seat until another node can vote. When the removed node has no seat
 * any more, it is deleted from the roster, and every member refuses its connections. With `force`, the node
 * is deleted at once.
 */

import type { ValidParams } from '../../admin/methods.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import { allTokens, encodeEnrolment, enrolmentKey, readEnrolment } from '../enrolment/records.ts';
import { findNode } from '../find-node.ts';
import type { MemberContext } from '../member-context.ts';
import {
  apiKeysDueKey,
  encodeRemoved,
  nodeKey,
  type RemovedMember,
  readRemoving,
  readRetired,
  readRoster,
  removedKey,
  removingKey,
  retiredKey,
  rotationDueKey,
} from './roster.ts';

/** Returns why a node cannot be removed at once; null if it can. */
export function objectToForce(
  status: Pick<RaftStatus, 'configuration'>,
  id: NodeId,
  online: (id: NodeId) => boolean,
): string | null {
  const { voters, outgoing } = status.configuration;
  for (const set of [voters, outgoing]) {
    const left = set.filter((voter) => voter !== id && online(voter)).length;
    const needed = Math.floor(set.length / 2) + 1;
    if (set.includes(id) && left < needed)
      return `Without it, only ${left} of ${set.length} voters would be online, and ${needed} are needed: leave out --force, so that its seat is handed over first.`;
  }
  return null;
}

/**
 * Runs on the leader: marks the node for removal, or with `force` removes it at once. Throws `RpcError` or
 * `StoreError`.
 */
export async function beginRemoval(
  context: MemberContext,
  { node, force }: ValidParams<'node.remove'>,
  online: (id: NodeId) => boolean,
): Promise<RemovedMember> {
  const { replica, identity, store } = context;
  const members = readRoster(replica.machine.view);
  const { id, name } = findNode([...members, ...readRetired(replica.machine.view)], node, {
    none: 'There is no node',
    known: 'The nodes are',
  });
  if (members.length === 1 && members[0]?.id === id)
    throw new RpcError(
      'lastNode',
      `${name} is the only node. To delete the cluster, run trivet reset on it.`,
    );
  // A retired machine has no seat to hand over.
  if (!force && members.some((one) => one.id === id)) {
    await store.transact({
      success: [{ operation: 'put', key: removingKey(id), value: encodeRemoved({ id, name }) }],
    });
    context.log.warn({ node: name, id }, 'a node is to be removed: its seat is handed over first');
    return { id, name };
  }
  if (id === identity.id)
    throw new RpcError(
      'leads',
      `${name} leads the cluster, so it can hand over its seat first: leave out --force.`,
    );
  const objection = objectToForce(replica.status(), id, online);
  if (objection !== null) throw new RpcError('quorum', `${name} cannot be removed at once. ${objection}`);
  await deleteMember(context, { id, name });
  return { id, name };
}

/** Runs on the leader, in every round of its duties: removes the marked nodes that no longer have a seat. */
export async function finishRemovals(context: MemberContext): Promise<void> {
  const { replica } = context;
  for (const removing of readRemoving(replica.machine.view)) {
    const { changing, configuration } = replica.status();
    const { voters, outgoing, learners } = configuration;
    if (changing || [...voters, ...outgoing, ...learners].includes(removing.id)) continue;
    await deleteMember(context, removing);
  }
}

/**
 * Deletes the node from the roster, and makes the secrets on its disk useless. The disk reveals the enrolment
 * secret, so enrolment is closed. The disk of a node that has voted also reveals the CA's key and the tokens,
 * so the CA is replaced, and the tokens are revoked.
 */
async function deleteMember({ store, log, replica }: MemberContext, removed: RemovedMember): Promise<void> {
  const { id, name } = removed;
  const { record } = readEnrolment(replica.machine.view);
  await store.transact({
    success: [
      { operation: 'put', key: removedKey(id), value: encodeRemoved(removed) },
      { operation: 'delete', key: nodeKey(id) },
      { operation: 'delete', key: retiredKey(id) },
      { operation: 'delete', key: removingKey(id) },
      { operation: 'put', key: enrolmentKey, value: encodeEnrolment({ ...record, closed: 'removal' }) },
      { operation: 'delete', ...allTokens },
      { operation: 'put', key: rotationDueKey, value: encodeRemoved(removed) },
      // The node knew the keys of the Kubernetes API, so they must be replaced.
      { operation: 'put', key: apiKeysDueKey, value: encodeRemoved(removed) },
    ],
  });
  log.warn({ node: name, id }, 'a node was removed: its key is refused from now on');
}

/** The message for a removed node that comes back. */
export function removedMessage(clusterName: string): string {
  return `This node was removed from the cluster "${clusterName}", and its key is refused. To use the machine again, give it a factory reset (trivet reset, the boot menu, or a file "factory-reset" on its boot partition).`;
}

/** The message for the second of two machines with the same identity. */
export function copyMessage(clusterName: string): string {
  return `Another machine with this node's identity is in the cluster "${clusterName}": a disk was copied. The cluster refuses this machine, because the other one came first. To use both, give one of them a factory reset. When the other machine is gone for good, this one is admitted automatically.`;
}
