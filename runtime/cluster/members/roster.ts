/**
 * The members and the cluster's other records in the datastore. Their keys begin with a zero byte. The APIs
 * for users neither show nor change such keys.
 */

import * as z from 'zod';
import { after, prefixEnd } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { NodeId } from '../../raft/types.ts';
import { bundleOf, type CertificateAuthority, openSealedText } from '../certificates/authority.ts';
import { ownPrefix } from '../own-records.ts';

const text = new TextEncoder();

export { ownPrefix };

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
export const predecessorsKey = text.encode(`${ownPrefix}predecessors`);
const nodesPrefix = `${ownPrefix}nodes/`;
const retiredPrefix = `${ownPrefix}retired/`;
const removingPrefix = `${ownPrefix}removing/`;
const removedPrefix = `${ownPrefix}removed/`;

const predecessorsSchema = z.array(z.string());
const memberSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{16}$/),
  name: z.string(),
  /** The peer port as `host:port`, with a host that others can reach. */
  address: z.string(),
  version: z.string(),
  failureDomain: z.string().nullable().default(null),
  weight: z.number().default(0),
  spareOnly: z.boolean().default(false),
  isWitness: z.boolean().optional(),
});
const removedSchema = z.object({ id: memberSchema.shape.id, name: z.string() });

export interface Member {
  readonly id: NodeId;
  readonly name: string;
  readonly address: string;
  readonly version: string;
  readonly failureDomain: string | null;
  readonly weight: number;
  /** The node joined with a token for spares: it may run workloads, but never holds the data. */
  readonly spareOnly: boolean;
  /** Missing for other members. */
  readonly isWitness?: boolean;
}

/**
 * A node that was removed, or is about to be removed. After the removal, every member refuses its
 * connections.
 */
export interface RemovedMember {
  readonly id: NodeId;
  readonly name: string;
}

export function nodeKey(id: NodeId): Uint8Array {
  return text.encode(nodesPrefix + id);
}

export function encodeMember(member: Member): Uint8Array {
  return text.encode(JSON.stringify(member));
}

/** The members in this node's copy of the state, sorted by id. */
export function readRoster(view: StateView): Member[] {
  return readMembersBelow(view, nodesPrefix);
}

/** The key for a replaced machine that may still return (`retirement.ts`). */
export function retiredKey(id: NodeId): Uint8Array {
  return text.encode(retiredPrefix + id);
}

export function readRetired(view: StateView): Member[] {
  return readMembersBelow(view, retiredPrefix);
}

function readMembersBelow(view: StateView, below: string): Member[] {
  const prefix = text.encode(below);
  return view.items({ key: prefix, end: prefixEnd(prefix) }).flatMap((item) => {
    const parsed = parseMember(item.value);
    return parsed ? [parsed] : [];
  });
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
  return text.encode(removingPrefix + id);
}

export function removedKey(id: NodeId): Uint8Array {
  return text.encode(removedPrefix + id);
}

export function encodeRemoved({ id, name }: RemovedMember): Uint8Array {
  return text.encode(JSON.stringify({ id, name }));
}

export function readRemoving(view: StateView): RemovedMember[] {
  return readRemovedBelow(view, removingPrefix);
}

export function readRemoved(view: StateView): RemovedMember[] {
  return readRemovedBelow(view, removedPrefix);
}

function readRemovedBelow(view: StateView, below: string): RemovedMember[] {
  const prefix = text.encode(below);
  return view.items({ key: prefix, end: prefixEnd(prefix) }).flatMap((item) => {
    const parsed = removedSchema.safeParse(parseJson(item.value));
    return parsed.success ? [parsed.data as RemovedMember] : [];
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

/**
 * Encodes the ids of the clusters that this cluster has replaced. When a member of such a cluster comes back,
 * it joins this cluster as a new node.
 */
export function encodePredecessors(clusterIds: readonly string[]): Uint8Array {
  return text.encode(JSON.stringify(clusterIds));
}

export function readPredecessors(view: StateView): readonly string[] {
  return parsePredecessors(view.get(predecessorsKey));
}

export function parsePredecessors(stored: { readonly value: Uint8Array } | null): readonly string[] {
  if (stored === null) return [];
  const parsed = predecessorsSchema.safeParse(JSON.parse(Buffer.from(stored.value).toString('utf8')));
  return parsed.success ? parsed.data : [];
}

/**
 * The range that the administration API uses for an empty prefix: all keys whose first byte is at least 0x20.
 */
export const userKeys = { key: new Uint8Array([0x20]), end: after(new Uint8Array(4096).fill(0xff)) };

/**
 * Parsed members, so that each record is parsed only once. The cache key is the record's byte array. A
 * changed record gets a new array, so the cache is never stale.
 */
const parsedMembers = new WeakMap<Uint8Array, Member | null>();

function parseMember(value: Uint8Array): Member | null {
  const known = parsedMembers.get(value);
  if (known !== undefined) return known;
  const parsed = memberSchema.safeParse(parseJson(value));
  const member = parsed.success ? (parsed.data as Member) : null;
  parsedMembers.set(value, member);
  return member;
}

/** Returns null if the value is not JSON. */
export function parseJson(value: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(value).toString('utf8'));
  } catch {
    return null;
  }
}
