/**
 * Retires a dead member that another machine has replaced (`components/retirement/` decides). Unlike a
 * removal, this can be undone: the entry only moves out of the roster, and returns when the machine reports
 * again.
 */

import type { ValidParams } from '../../admin/methods.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import type { ReportBook } from './reports.ts';
import {
  encodeMember,
  type Member,
  nodeKey,
  readRetired,
  readRoster,
  removedKey,
  retiredKey,
} from './roster.ts';

/** Runs on the leader. Throws `RpcError` or `StoreError`. */
export async function retireMember(
  context: MemberContext,
  { id }: ValidParams<'node.retire'>,
  isOnline: (id: NodeId) => boolean,
): Promise<void> {
  const { replica, log } = context;
  const member = readRoster(replica.machine.view).find((one) => one.id === id);
  if (member === undefined) return;
  const { voters, outgoing } = replica.status().configuration;
  if (isOnline(member.id) || [...voters, ...outgoing].includes(member.id))
    throw new RpcError('quorum', `${member.name} is online or has a vote, so it is not retired.`);
  await move(context, member, nodeKey(member.id), retiredKey(member.id));
  log.warn({ node: member.name, id }, 'a replaced machine was retired: it is a member again if it returns');
}

/** Runs on the leader, in every round of its duties. */
export async function reinstateMembers(context: MemberContext, book: ReportBook): Promise<void> {
  for (const member of readRetired(context.replica.machine.view)) {
    if (!book.isFresh(member.id, monotonicNow())) continue;
    await move(context, member, retiredKey(member.id), nodeKey(member.id));
    context.log.info({ node: member.name, id: member.id }, 'a retired machine has returned');
  }
}

async function move(
  { store }: MemberContext,
  member: Member,
  from: Uint8Array,
  to: Uint8Array,
): Promise<void> {
  await store.transact({
    // An operator may have removed the machine meanwhile.
    compare: [{ target: 'modifyRevision', key: removedKey(member.id), is: 0 }],
    success: [
      { operation: 'put', key: to, value: encodeMember(member) },
      { operation: 'delete', key: from },
    ],
  });
}
