/**
 * Decides whether a machine's voucher admits the machine. The inputs are the machine's proof and the
 * cluster's records.
 */

import type { Comparison, PutOperation } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { readMember } from '../members/roster.ts';
import { putRecord, readRecord } from '../own-records.ts';
import type { PublicVoucher } from './format/voucher.ts';
import { objectToVoucher, readProof, type VoucherProof } from './proof.ts';
import { readVoucher, trustedRecord, type VoucherRecord, voucherKey, voucherRecord } from './records.ts';

export interface Ticket {
  /**
   * Why the voucher is not enough, so that an operator must approve the machine. The text is a clause without
   * a full stop. Null if there is no problem with the voucher.
   */
  readonly objection: string | null;
  /** The id of the voucher if vouchers are required and an operator has refused this one; otherwise null. */
  readonly refused: string | null;
  /**
   * Whether the cluster requires vouchers and the machine has a valid one. Such a machine may join even if a
   * node's removal has closed enrolment.
   */
  readonly admits: boolean;
  /**
   * The voucher to mark as used when the machine is admitted, and the revision that its record must have;
   * null if there is no voucher to mark.
   */
  readonly use: { readonly voucher: PublicVoucher; readonly revision: number } | null;
}

interface Entrant {
  readonly id: NodeId;
  readonly serial: string | null;
  readonly proof: VoucherProof | null;
}

/** The cluster's records about the voucher of a machine. */
export interface Known {
  readonly clusterName: string;
  /** The public keys of the trusted batches. */
  readonly keys: readonly string[];
  readonly record: VoucherRecord | null;
  readonly revision: number;
  /** The name of the node that used the voucher. */
  readonly usedByName: string | null;
}

export function readTicket(context: MemberContext, entrant: Entrant): Ticket {
  const { clusterName, replica, settings } = context;
  const view = replica.machine.view;
  const voucher = entrant.proof && readProof(entrant.proof, clusterName, entrant.id);
  const { record, revision } = voucher ? readVoucher(view, voucher.id) : { record: null, revision: 0 };
  const known = {
    clusterName,
    record,
    revision,
    keys: trustedKeys(view, settings.now.cluster.enrolment.vouchers),
    usedByName: (record?.usedBy && readMember(view, record.usedBy)?.name) ?? null,
  };
  return validateTicket(entrant, voucher, known);
}

/** Whether a member has joined with this voucher. */
export function isOfMember(view: StateView, voucherId: string): boolean {
  const usedBy = readVoucher(view, voucherId).record?.usedBy ?? null;
  return usedBy !== null && readMember(view, usedBy) !== null;
}

/**
 * The public keys of the trusted batches: those that the cluster has stored, and those in this member's
 * configuration.
 */
export function trustedKeys(view: StateView, configured: readonly string[] = []): readonly string[] {
  return [...new Set([...readRecord(view, trustedRecord), ...configured])];
}

/** @param voucher null if the machine shows no voucher of its own */
export function validateTicket(entrant: Entrant, voucher: PublicVoucher | null, known: Known): Ticket {
  const { keys, record, revision, clusterName } = known;
  if (voucher === null) {
    const what =
      entrant.proof === null ? 'this machine has none' : 'the voucher that this machine shows is not its own';
    const objection = `this cluster admits only machines with a voucher (cluster.voucher, trivet factory batch), and ${what}`;
    return { objection: keys.length === 0 ? null : objection, refused: null, admits: false, use: null };
  }
  const usedByOther = record?.usedBy && record.usedBy !== entrant.id ? record.usedBy : null;
  const refused = record?.refused ? record.id : null;
  const isFree = record === null || (record.usedBy === null && refused === null);
  // Record the use even if no voucher is required now. Otherwise another machine could use the same voucher
  // later, when one is required.
  const use = isFree && voucher.cluster === clusterName ? { voucher, revision } : null;
  if (keys.length === 0) return { objection: null, refused: null, admits: false, use };
  const objection =
    objectToVoucher(voucher, { clusterName, keys, serial: entrant.serial }) ??
    (usedByOther && describeUse(voucher.id, usedByOther, known.usedByName));
  return { objection, refused, admits: objection === null && refused === null, use };
}

function describeUse(id: string, usedBy: string, name: string | null): string {
  const node = name === null ? `node ${usedBy}` : `${name} (node ${usedBy})`;
  return `the voucher ${id} of this machine was used by ${node}, and a voucher admits only one machine`;
}

/** The message for a machine whose voucher an operator has refused. */
export function refusedMessage(id: string): string {
  return `The voucher ${id} of this machine was refused by a person, so it admits no machine. To allow it again, run on any member: trivet vouchers allow ${id}`;
}

/**
 * The parts of the transaction that admits a machine. They mark its voucher as used by the machine, and the
 * whole transaction fails if the voucher's record has changed.
 */
export function spendTicket(
  { use }: Ticket,
  usedBy: NodeId,
): { readonly compare: Comparison[]; readonly success: PutOperation[] } {
  if (use === null) return { compare: [], success: [] };
  const { id, name, serial } = use.voucher;

  return {
    compare: [{ target: 'modifyRevision', key: voucherKey(id), is: use.revision }],
    success: [putRecord(voucherRecord, { id, name, serial, usedBy, refused: false }, id)],
  };
}
