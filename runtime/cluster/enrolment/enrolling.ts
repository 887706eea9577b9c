/**
 * A member admits a machine that has authenticated with the enrolment secret or a token. The machine gets a
 * certificate, an entry in the roster, and the addresses of the members.
 */

import type * as z from 'zod';
import { monotonicNow, sleep } from '../../base/host/time.ts';
import { protocolOf } from '../../base/previous-version.ts';
import { oldestProtocol } from '../../base/protocol.ts';
import type { Comparison, PutOperation } from '../../datastore/state-machine/model.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import { nodeIdOf } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { bundleOf, type CertificateAuthority } from '../certificates/authority.ts';
import type { IssuedCertificates } from '../certificates/issued-certificates.ts';
import type { MemberContext } from '../member-context.ts';
import { removedMessage } from '../members/removal.ts';
import {
  type Member,
  memberRecord,
  readAuthority,
  readMember,
  readRoster,
  removedKey,
} from '../members/roster.ts';
import { putRecord } from '../own-records.ts';
import { readTicket, refusedMessage, spendTicket } from '../vouchers/admission.ts';
import { readCharter } from '../vouchers/records.ts';
import { type EnrolmentRecord, objectToAdmission } from './admission.ts';
import { type Enrol, type EnrolAnswer, enrolSchema, type relaySchema } from './enrolment.ts';
import {
  applicantKey,
  applicantRecord,
  enrolmentKey,
  enrolmentRecord,
  readApplicants,
  readEnrolment,
  readToken,
  tokenKey,
  tokenRecord,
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
  await enter(context, entrant, tokenId);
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

/** The parts of the transaction that depend on how the machine has authenticated. */
interface Admission {
  readonly spareOnly: boolean;
  readonly compare: readonly Comparison[];
  readonly success: readonly PutOperation[];
}

/** Puts the machine on the roster, or on the list of waiting machines. Throws `RpcError` or `StoreError`. */
async function enter(context: MemberContext, entrant: Entrant, tokenId: string | null): Promise<void> {
  const { id } = entrant;
  for (let attempts = 0; attempts < maxAttempts; attempts += 1) {
    const admission = tokenId === null ? planBySecret(context, entrant) : planByToken(context, id, tokenId);
    if (typeof admission === 'string') return keepWaiting(context, entrant, admission);
    requireProtocol(context, entrant);
    const { succeeded } = await context.store.transact({
      compare: [{ target: 'modifyRevision', key: removedKey(id), is: 0 }, ...admission.compare],
      success: [
        putRecord(memberRecord, asMember(entrant, admission.spareOnly), id),
        { operation: 'delete', key: applicantKey(id) },
        ...admission.success,
      ],
    });
    if (succeeded) return;
    if (context.removed.denied.has(id)) throw new RpcError('removed', removedMessage(context.clusterName));
    // This node may not have seen the concurrent change yet.
    await sleep(pauseMilliseconds);
  }
  throw new RpcError(
    'busy',
    'Many machines are being admitted at the moment: this machine tries again by itself.',
  );
}

/** Returns the objection if the machine needs an operator's approval. */
function planBySecret(context: MemberContext, entrant: Entrant): Admission | string {
  const view = context.replica.machine.view;
  const { record, revision } = readEnrolment(view);
  const { isKnown, isApproved, ticket, objection } = examine(context, entrant);
  if (objection !== null) return objection;
  const spent = spendTicket(ticket, entrant.id);
  const counted = putRecord(enrolmentRecord, { ...record, admitted: record.admitted + 1 });
  return {
    spareOnly: readMember(view, entrant.id)?.spareOnly ?? false,
    compare: [{ target: 'modifyRevision', key: enrolmentKey, is: revision }, ...spent.compare],
    // Count each machine once, and do not count machines that an operator approved.
    success: isKnown || isApproved ? spent.success : [...spent.success, counted],
  };
}

/** The admission marks the token as used. Throws `RpcError`. */
function planByToken({ replica, clock }: MemberContext, id: NodeId, tokenId: string): Admission {
  const found = readToken(replica.machine.view, tokenId);
  const objection = objectToToken(found?.token ?? null, id, clock.now());
  if (objection !== null || found === null)
    throw new RpcError('token', objection ?? 'This token is not known.');
  return {
    spareOnly: found.token.spareOnly,
    compare: [{ target: 'modifyRevision', key: tokenKey(tokenId), is: found.revision }],
    success: [putRecord(tokenRecord, { ...found.token, usedBy: id }, tokenId)],
  };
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
    await context.store.transact({ success: [putRecord(applicantRecord, applicant, id)] });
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
    await sleep(100);
  }
}

export function readNodeId(request: Pick<Enrol, 'publicKey'>) {
  try {
    return nodeIdOf(request.publicKey);
  } catch {
    throw new RpcError('invalid', 'The public key cannot be read.');
  }
}
