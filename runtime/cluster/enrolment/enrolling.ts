/**
 * A member admits a machine that has authenticated with the enrolment secret or a token. The machine gets a
 * certificate, an entry in the roster, and the addresses of the members.
 */

import type * as z from 'zod';
import { monotonicNow, setTimeout } from '../../base/host/time.ts';
import { protocolOf } from '../../base/previous-version.ts';
import { oldestProtocol } from '../../base/protocol.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import { nodeIdOf } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { bundleOf, type CertificateAuthority } from '../certificates/authority.ts';
import type { IssuedCertificates } from '../certificates/issued-certificates.ts';
import type { MemberContext } from '../member-context.ts';
import { removedMessage } from '../members/removal.ts';
import {
  encodeMember,
  type Member,
  nodeKey,
  readAuthority,
  readMember,
  readRoster,
  removedKey,
} from '../members/roster.ts';
import { readTicket, refusedMessage, spendTicket } from '../vouchers/admission.ts';
import { readCharter } from '../vouchers/records.ts';
import { type EnrolmentRecord, objectToAdmission } from './admission.ts';
import { type Enrol, type EnrolAnswer, enrolSchema, type relaySchema } from './enrolment.ts';
import {
  applicantKey,
  encodeApplicant,
  encodeEnrolment,
  encodeToken,
  enrolmentKey,
  readApplicants,
  readEnrolment,
  readToken,
  tokenKey,
} from './records.ts';
import { objectToToken } from './tokens.ts';

const authorityMilliseconds = 10_000;
/**
 * Maximum number of attempts to commit the transaction that admits a machine. An attempt fails if another
 * machine is admitted at the same moment. Each round of attempts admits at least one machine, so this limit
 * is enough for a hundred machines that ask at the same time.
 */
const maxAttempts = 100;
const pauseMilliseconds = 20;
/**
 * Maximum number of machines that wait for approval at the same time. The limit can be low, because only
 * machines that know the secret get on the list.
 */
const maxApplicants = 64;

/**
 * Admits a machine. If a machine asks again with the same key, it keeps its place in the roster, and gets the
 * same certificate if `issued` still has it. This function checks `params`, because they come from a machine
 * that is not a member yet. Throws `RpcError` or `StoreError`.
 */
export async function admit(
  context: MemberContext,
  issued: IssuedCertificates,
  params: unknown,
  { remoteHost, tokenId }: z.infer<typeof relaySchema>,
): Promise<EnrolAnswer> {
  const request = enrolSchema.parse(params);
  const id = readNodeId(request);
  if (context.removed.denied.has(id)) throw new RpcError('removed', removedMessage(context.clusterName));
  const authority = await waitForAuthority(context);
  const port = Number(request.address.slice(request.address.lastIndexOf(':') + 1));
  const address = formatEndpoint({ host: remoteHost, port });
  const entrant = { ...request, id, address };
  await (tokenId === null ? enter(context, entrant) : enterByToken(context, entrant, tokenId));
  const certificate = await issued.provide(id, bundleOf(authority), () =>
    context.certificates.run(
      'issueNodeCertificate',
      authority,
      { clusterId: context.clusterId, nodeId: id },
      request.publicKey,
      context.clock.now(),
    ),
  );
  // Save the address at once: if this node is the founder and stops now, it must know at its next start that
  // it is not the only member.
  context.addresses.learn(id, address);
  await context.addresses.save();
  context.log.info({ node: request.name, id, address }, 'admitted a new node');
  return {
    clusterId: context.clusterId,
    certificate,
    caCertificate: bundleOf(authority),
    members: readRoster(context.replica.machine.view).map((each) => ({ id: each.id, address: each.address })),
    charter: readCharter(context.replica.machine.view),
  };
}

interface Entrant extends Omit<Enrol, 'publicKey'> {
  readonly id: NodeId;
}

/** Puts the machine on the roster, or on the list of waiting machines. Throws `RpcError` or `StoreError`. */
async function enter(context: MemberContext, entrant: Entrant): Promise<void> {
  const { id } = entrant;
  for (let attempts = 0; attempts < maxAttempts; attempts += 1) {
    const view = context.replica.machine.view;
    const { record, revision } = readEnrolment(view);
    const { isKnown, isApproved, ticket, objection } = examine(context, entrant);
    if (objection !== null) return keepWaiting(context, entrant, objection);
    requireProtocol(context, entrant);
    const admitted = { ...record, admitted: record.admitted + 1 };
    const spent = spendTicket(ticket, id);
    const { succeeded } = await context.store.transact({
      compare: [
        { target: 'modifyRevision', key: removedKey(id), is: 0 },
        { target: 'modifyRevision', key: enrolmentKey, is: revision },
        ...spent.compare,
      ],
      success: [
        {
          operation: 'put',
          key: nodeKey(id),
          value: encodeMember(asMember(entrant, readMember(view, id)?.spareOnly ?? false)),
        },
        { operation: 'delete', key: applicantKey(id) },
        ...spent.success,
        // Count each machine once, and do not count machines that an operator approved.
        ...(isKnown || isApproved
          ? []
          : [{ operation: 'put' as const, key: enrolmentKey, value: encodeEnrolment(admitted) }]),
      ],
    });
    if (succeeded) return;
    await afterRefusal(context, id);
  }
  throw new RpcError(
    'busy',
    'Many machines are being admitted at the moment: this machine tries again by itself.',
  );
}

/**
 * Decides whether the secret and the voucher admit a machine, and changes nothing. `objection` is null if
 * they do. Throws `RpcError` if an operator has refused the voucher.
 */
export function examine(context: MemberContext, entrant: Pick<Entrant, 'id' | 'serial' | 'proof'>) {
  const view = context.replica.machine.view;
  const { record } = readEnrolment(view);
  const isApproved = readApplicants(view).some(({ id, approved }) => id === entrant.id && approved);
  const isKnown = readMember(view, entrant.id) !== null;
  const ticket = readTicket(context, entrant);
  if (!isKnown && ticket.refused !== null) throw new RpcError('voucher', refusedMessage(ticket.refused));
  const objection =
    ticket.objection ??
    objectToAdmission(
      context.settings.now.cluster.enrolment,
      ticket.admits ? withoutRemoval(record) : record,
      context.clock.now(),
      entrant,
    );
  return { isKnown, isApproved, ticket, objection: isKnown || isApproved ? null : objection };
}

/** This check comes last, because a machine that waits for approval can update itself after it. */
function requireProtocol({ clusterName }: MemberContext, entrant: Entrant): void {
  if (protocolOf(entrant) >= oldestProtocol) return;
  throw new RpcError(
    'protocol',
    `This machine’s Trivet is too old for the cluster ${clusterName}. Install the cluster’s version on it: trivet update install FILE --server ADDRESS`,
  );
}

/**
 * Returns the record as if no removal had closed the enrolment window. A removal closes the window because
 * the disk of the removed machine contains the secret. Machines with a voucher are still admitted, because
 * any voucher on that disk is already used up and cannot admit a thief.
 */
function withoutRemoval(record: EnrolmentRecord): EnrolmentRecord {
  return record.closed === 'removal' ? { ...record, closed: null } : record;
}

/** Returns the roster's entry for a new member. Its first report adds the failure domain and the weight. */
function asMember({ id, name, address, version }: Entrant, spareOnly: boolean): Member {
  return { id, name, address, version, failureDomain: null, weight: 0, spareOnly };
}

/**
 * Marks the token as used and puts the machine on the roster, in one transaction. Throws `RpcError` or
 * `StoreError`.
 */
async function enterByToken(context: MemberContext, entrant: Entrant, tokenId: string): Promise<void> {
  const { id } = entrant;
  for (let attempts = 0; attempts < maxAttempts; attempts += 1) {
    const found = readToken(context.replica.machine.view, tokenId);
    const objection = objectToToken(found?.token ?? null, id, context.clock.now());
    if (objection !== null || found === null)
      throw new RpcError('token', objection ?? 'This token is not known.');
    requireProtocol(context, entrant);
    const { token, revision } = found;
    const { succeeded } = await context.store.transact({
      compare: [
        { target: 'modifyRevision', key: removedKey(id), is: 0 },
        { target: 'modifyRevision', key: tokenKey(tokenId), is: revision },
      ],
      success: [
        { operation: 'put', key: nodeKey(id), value: encodeMember(asMember(entrant, token.spareOnly)) },
        { operation: 'put', key: tokenKey(tokenId), value: encodeToken({ ...token, usedBy: id }) },
        { operation: 'delete', key: applicantKey(id) },
      ],
    });
    if (succeeded) return;
    await afterRefusal(context, id);
  }
  throw new RpcError(
    'busy',
    'Many machines are being admitted at the moment: this machine tries again by itself.',
  );
}

/**
 * Waits a moment after a failed transaction. The transaction failed because of a concurrent change, and this
 * node may not have seen that change yet. Throws if the machine was removed.
 */
async function afterRefusal({ removed, clusterName }: MemberContext, id: NodeId): Promise<void> {
  if (removed.denied.has(id)) throw new RpcError('removed', removedMessage(clusterName));
  await new Promise((resolve) => setTimeout(resolve, pauseMilliseconds));
}

/** Puts the machine on the list of machines that wait for an operator's approval. Always throws. */
async function keepWaiting(context: MemberContext, entrant: Entrant, objection: string): Promise<never> {
  const { id, name, address, serial } = entrant;
  const applicants = readApplicants(context.replica.machine.view);
  if (!applicants.some((each) => each.id === id)) {
    if (applicants.length >= maxApplicants)
      throw new RpcError(
        'pending',
        `${capitalize(objection)}, and too many machines wait already: trivet nodes lists them.`,
      );
    const applicant = { id, name, address, serial, since: context.clock.now(), approved: false };
    await context.store.transact({
      success: [{ operation: 'put', key: applicantKey(id), value: encodeApplicant(applicant) }],
    });
    context.log.warn(
      { node: name, id, address },
      `a machine that knows the secret waits for approval: ${objection}`,
    );
  }
  throw new RpcError(
    'pending',
    `${capitalize(objection)}. To let this machine in, on any member: trivet nodes approve ${id}`,
  );
}

function capitalize(sentence: string): string {
  return sentence.charAt(0).toUpperCase() + sentence.slice(1);
}

/**
 * Waits for the CA. The CA can be missing for a moment, because a new cluster has not stored it yet, or
 * because a new member has not replicated it yet.
 */
async function waitForAuthority(context: MemberContext): Promise<CertificateAuthority> {
  const deadline = monotonicNow() + authorityMilliseconds;
  for (;;) {
    const { key } = context.sealing;
    const authority = key && readAuthority(context.replica.machine.view, key);
    if (authority !== null) return authority;
    if (monotonicNow() > deadline) {
      throw new RpcError('notReady', 'This node cannot admit others yet: it has no copy of the CA.');
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

export function readNodeId(request: Pick<Enrol, 'publicKey'>) {
  try {
    return nodeIdOf(request.publicKey);
  } catch {
    throw new RpcError('invalid', 'The public key cannot be read.');
  }
}
