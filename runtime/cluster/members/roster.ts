/**
 * The members and the cluster's other records in the datastore. Their keys begin with a zero byte. The APIs
 * for users neither show nor change such keys.
 */

import * as z from 'zod';
import { oncePerObject } from '../../base/once-per-object.ts';
import { defineRecord } from '../../base/records/record.ts';
import { after } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { NodeId } from '../../raft/types.ts';
import { bundleOf, type CertificateAuthority, openSealedText } from '../certificates/authority.ts';
import { nodeIdSchema } from '../node-id-schema.ts';
import { bytesOf, keyOf, ownPrefix, rangeOf, readRecord } from '../own-records.ts';

const text = new TextEncoder();

/** The prefix of all keys of the cluster itself. */
export const systemPrefix = text.encode(ownPrefix);
export const authorityKey = text.encode(`${ownPrefix}ca`);
export const authoritySealedKey = text.encode(`${ownPrefix}ca-key`);
export const authorityCrossKey = text.encode(`${ownPrefix}ca-cross`);
/**
 * The cross certificates, in which each CA has signed its successor. They are for machines and operators that
 * know only an old CA.
 */
export const authorityHistoryKey = text.encode(`${ownPrefix}ca-history`);
export const authorityPreviousKey = text.encode(`${ownPrefix}ca-previous`);
/** Marks that the CA must be replaced. Deleted when the replacement begins. */
export const rotationDueKey = text.encode(`${ownPrefix}ca-rotation-due`);
/** Marks that the keys of the Kubernetes API must be replaced. Deleted when the replacement begins. */
export const apiKeysDueKey = text.encode(`${ownPrefix}api-keys-due`);
/** Holds the id of the new key, and the reason for the change. The key is used once all members know it. */
export const apiKeysPendingKey = text.encode(`${ownPrefix}api-keys-pending`);

const memberSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  /** The peer port as `host:port`, with a host that others can reach. */
  address: z.string(),
  version: z.string(),
  failureDomain: z.string().nullable().default(null),
  weight: z.number().default(0),
  /** The node joined with a token for spares: it may run workloads, but never holds the data. */
  spareOnly: z.boolean().default(false),
  /** Missing for other members. */
  isWitness: z.boolean().optional(),
});
export type Member = Readonly<z.infer<typeof memberSchema>>;

const removedSchema = z.object({ id: nodeIdSchema, name: z.string() });

/** The leader writes it again from the member's next report. */
export const memberRecord = defineRecord({
  title: 'the entry of a member',
  place: { datastore: 'nodes/ID' },
  version: 1,
  schema: memberSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** A replaced machine that may still return (`retirement.ts`). */
export const retiredRecord = defineRecord({
  title: 'the entry of a replaced machine',
  place: { datastore: 'retired/ID' },
  version: 1,
  schema: memberSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** The key alone counts for this record and the next, so damage loses only the name. */
export const removingRecord = defineRecord({
  title: 'the entry of a node that is being removed',
  place: { datastore: 'removing/ID' },
  version: 1,
  schema: removedSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export const removedRecord = defineRecord({
  title: 'the entry of a removed node',
  place: { datastore: 'removed/ID' },
  version: 1,
  schema: removedSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** When a member of a replaced cluster comes back, it finds its cluster here, and joins as a new node. */
export const predecessorsRecord = defineRecord({
  title: 'the list of replaced clusters',
  place: { datastore: 'predecessors' },
  version: 1,
  schema: z.array(z.string()).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});
export const predecessorsKey = keyOf(predecessorsRecord);

/**
 * A node that was removed, or is about to be removed. After the removal, every member refuses its
 * connections.
 */
export type RemovedMember = Readonly<z.infer<typeof removedSchema>>;

export function nodeKey(id: NodeId): Uint8Array {
  return keyOf(memberRecord, id);
}

/** The members in this node's copy of the state, sorted by id. */
export function readRoster(view: StateView): Member[] {
  return readMembersBelow(view, memberRecord);
}

export function retiredKey(id: NodeId): Uint8Array {
  return keyOf(retiredRecord, id);
}

export function readRetired(view: StateView): Member[] {
  return readMembersBelow(view, retiredRecord);
}

function readMembersBelow(view: StateView, record: typeof memberRecord): Member[] {
  return view.items(rangeOf(record)).flatMap(({ value }) => parseMember(value) ?? []);
}

export function readMember(view: StateView, id: NodeId): Member | null {
  const stored = view.get(nodeKey(id));
  return stored ? parseMember(stored.value) : null;
}

/** Whether the node is in the roster, or is retired and returns to it with its next report. */
export function isMemberOrRetired(view: StateView, id: NodeId): boolean {
  return readMember(view, id) !== null || view.get(retiredKey(id)) !== null;
}

/** The key for a node that an operator wants to remove. The node is removed as soon as it has no seat. */
export function removingKey(id: NodeId): Uint8Array {
  return keyOf(removingRecord, id);
}

export function removedKey(id: NodeId): Uint8Array {
  return keyOf(removedRecord, id);
}

export function encodeRemoved({ id, name }: RemovedMember): Uint8Array {
  return bytesOf(removedRecord, { id, name });
}

export function readRemoving(view: StateView): RemovedMember[] {
  return readRemovedBelow(view, removingRecord);
}

export function readRemoved(view: StateView): RemovedMember[] {
  return readRemovedBelow(view, removedRecord);
}

function readRemovedBelow(view: StateView, record: typeof removedRecord): RemovedMember[] {
  const range = rangeOf(record);
  return view.items(range).map(({ key, value }) => {
    const id = Buffer.from(key.subarray(range.key.length)).toString() as NodeId;
    return record.decode(value) ?? { id, name: id };
  });
}

/**
 * The CAs that members must trust, in PEM, the present one first; null before the founder has stored its CA.
 */
export function readTrustBundle(view: StateView): string | null {
  const certificate = readText(view, authorityKey);
  return certificate === ''
    ? null
    : bundleOf({ certificate, previous: readText(view, authorityPreviousKey) });
}

/**
 * The cluster's CA; null before the founder has stored it. Throws if the CA's key was sealed with another
 * sealing key.
 */
export function readAuthority(view: StateView, sealingKey: Buffer): CertificateAuthority | null {
  const certificate = readText(view, authorityKey);
  const sealed = view.get(authoritySealedKey);
  if (certificate === '' || !sealed) return null;
  return {
    certificate,
    privateKey: openSealedText(sealed.value, sealingKey),
    cross: readText(view, authorityCrossKey),
    previous: readText(view, authorityPreviousKey),
  };
}

/** The cross certificates in PEM, concatenated, the newest last; empty before the first change of CAs. */
export function readAuthorityHistory(view: StateView): string {
  return readText(view, authorityHistoryKey);
}

function readText(view: StateView, key: Uint8Array): string {
  const stored = view.get(key);
  return stored === null ? '' : Buffer.from(stored.value).toString('utf8');
}

export function readPredecessors(view: StateView): readonly string[] {
  return readRecord(view, predecessorsRecord);
}

export function parsePredecessors(stored: { readonly value: Uint8Array } | null): readonly string[] {
  return predecessorsRecord.decode(stored?.value);
}

/**
 * The range that the administration API uses for an empty prefix: all keys whose first byte is at least 0x20.
 */
export const userKeys = { key: new Uint8Array([0x20]), end: after(new Uint8Array(4096).fill(0xff)) };

/** Each record is parsed only once. A changed record gets a new byte array, so the result is never stale. */
const parseMember = oncePerObject((value: Uint8Array) => memberRecord.decode(value));
