/**
 * A version contains the site's secrets, so only a machine that would be admitted gets it. The check spends
 * no token and no voucher, and counts no admission.
 */
import { oldestProtocol } from '../../base/protocol.ts';
import type { MemberContext } from '../member-context.ts';
import { examine, readNodeId } from './enrolling.ts';
import { readToken } from './records.ts';
import { objectToToken } from './tokens.ts';
import { type UpdateRequest, updateRequestSchema } from './update-exchange.ts';

/** A machine whose token could expire during its update joins first, and is updated as a member. */
const updateSeconds = 1_800;

/** Returns null if the machine gets no update. Throws if the request is invalid, or the voucher refused. */
export function checkUpdateRequest(
  context: MemberContext,
  params: unknown,
  tokenId: string | null,
): UpdateRequest | null {
  const request = updateRequestSchema.parse(params);
  const id = readNodeId(request);
  if (context.removed.denied.has(id)) return null;
  if (tokenId === null) return examine(context, { ...request, id }).objection === null ? request : null;
  const token = readToken(context.replica.machine.view, tokenId)?.token ?? null;
  const canJoinFirst = request.read === undefined && request.protocol >= oldestProtocol;
  const joinsAt = context.clock.now() + (canJoinFirst ? updateSeconds : 0);
  return objectToToken(token, id, joinsAt) === null ? request : null;
}
