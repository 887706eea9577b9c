/**
 * The records of vouchers in the datastore: the trusted batches, the used and the refused vouchers, and the
 * cluster's charter.
 */
import * as z from 'zod';
import { prefixEnd } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { NodeId } from '../../raft/types.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import { ownPrefix, parseJson, readMember } from '../members/roster.ts';
import type { BatchDevice } from './format/manifest.ts';
import { voucherIdPattern } from './format/voucher-id.ts';
import { type Charter, charterSchema, type OwnCharter } from './proof.ts';

const text = new TextEncoder();

export const charterKey = text.encode(`${ownPrefix}charter`);
const charterSealedKey = text.encode(`${ownPrefix}charter-key`);
export const trustedKey = text.encode(`${ownPrefix}voucher-keys`);
const vouchersPrefix = `${ownPrefix}vouchers/`;
const batchesPrefix = `${ownPrefix}batches/`;
/**
 * Maximum number of devices in one stored value. A batch may need several values, because a request to the
 * datastore can have at most 1.5 MB.
 */
export const devicesInAPart = 1_000;

/**
 * Maximum number of voucher records that a new cluster takes over from the state of an old one. A revision
 * can change at most 65,536 keys.
 */
const maxVouchers = 60_000;

const nodeId = z.string().regex(/^[0-9a-f]{16}$/);

const recordSchema = z.object({
  id: z.string().regex(voucherIdPattern),
  name: z.string().nullable(),
  serial: z.string().nullable(),
  /** The node that used the voucher; null if it was refused before anybody used it. */
  usedBy: nodeId.nullable(),
  refused: z.boolean(),
});
/** A voucher that was used or refused. Other vouchers have no record. */
export interface VoucherRecord extends z.infer<typeof recordSchema> {
  readonly usedBy: NodeId | null;
}

const trustedSchema = z.array(z.string().length(46));
/** The devices in one value, with the fields that the operator sees. */
const partSchema = z.array(recordSchema.pick({ id: true, name: true, serial: true }));
export type ListedDevice = z.infer<typeof partSchema>[number];

export function voucherKey(id: string): Uint8Array {
  return text.encode(vouchersPrefix + id);
}

export function encodeVoucher(record: VoucherRecord): Uint8Array {
  return text.encode(JSON.stringify(record));
}

/**
 * Returns the record with its revision. A write checks that the revision is unchanged, so that two changes
 * cannot overwrite each other.
 */
export function readVoucher(
  view: StateView,
  id: string,
): { readonly record: VoucherRecord | null; readonly revision: number } {
  const stored = view.get(voucherKey(id));
  const parsed = recordSchema.safeParse(stored && parseJson(stored.value));
  return {
    record: parsed.success ? (parsed.data as VoucherRecord) : null,
    revision: stored?.modifyRevision ?? 0,
  };
}

export function readVouchers(view: StateView): VoucherRecord[] {
  return itemsBelow(view, vouchersPrefix).flatMap((value) => {
    const parsed = recordSchema.safeParse(value);
    return parsed.success ? [parsed.data as VoucherRecord] : [];
  });
}

/** The public keys of the trusted batches. If there is at least one key, machines need a voucher. */
export function readTrusted(view: StateView): {
  readonly keys: readonly string[];
  readonly revision: number;
} {
  const stored = view.get(trustedKey);
  const parsed = trustedSchema.safeParse(stored && parseJson(stored.value));
  return { keys: parsed.success ? parsed.data : [], revision: stored?.modifyRevision ?? 0 };
}

export function encodeTrusted(keys: readonly string[]): Uint8Array {
  return text.encode(JSON.stringify([...new Set(keys)].sort()));
}

/** Returns the list of a batch's devices, split into several keys and values. */
export function encodeBatch(
  batch: string,
  devices: readonly BatchDevice[],
): { readonly key: Uint8Array; readonly value: Uint8Array }[] {
  const count = Math.ceil(devices.length / devicesInAPart);
  return Array.from({ length: count }, (_, i) => {
    const part = devices
      .slice(i * devicesInAPart, (i + 1) * devicesInAPart)
      .map(({ id, name, serial }) => ({ id, name, serial }));
    const key = `${batchesPrefix}${batch}/${String(i).padStart(4, '0')}`;
    return { key: text.encode(key), value: text.encode(JSON.stringify(part)) };
  });
}

/**
 * The devices of all batches that an operator has claimed (`trivet vouchers claim`), one list for each stored
 * value.
 */
export function readBatches(view: StateView): (readonly ListedDevice[])[] {
  return itemsBelow(view, batchesPrefix).flatMap((value) => {
    const parsed = partSchema.safeParse(value);
    return parsed.success ? [parsed.data] : [];
  });
}

/**
 * Returns null if the cluster has no charter: either it was founded without one, or the founder
 * has not stored the charter yet.
 */
export function readCharter(view: StateView): Charter | null {
  const stored = view.get(charterKey);
  const parsed = charterSchema.safeParse(stored && parseJson(stored.value));
  return parsed.success ? parsed.data : null;
}

function encodeCharter(charter: Charter): Uint8Array {
  return text.encode(JSON.stringify(charter));
}

/**
 * Returns the charter with its private key; null if one of them is missing. Throws if the private key was
 * sealed with another sealing key.
 */
export function readOwnCharter(view: StateView, sealingKey: Buffer): OwnCharter | null {
  const [charter, sealed] = [readCharter(view), view.get(charterSealedKey)];
  if (charter === null || sealed === null) return null;
  return { charter, privateKey: openSealedText(sealed.value, sealingKey) };
}

/** The operations that store the charter, with its private key sealed. */
export function putCharter(
  { charter, privateKey }: OwnCharter,
  sealingKey: Buffer,
): { readonly operation: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }[] {
  return [
    { operation: 'put', key: charterKey, value: encodeCharter(charter) },
    { operation: 'put', key: charterSealedKey, value: sealText(privateKey, sealingKey) },
  ];
}

/**
 * Returns the records that stay when a new cluster starts with the state of an old one: the keys of the
 * trusted batches, the lists of their devices, the refused vouchers, and the vouchers of removed machines.
 * The records of members' vouchers are left out, because the members come back as new nodes and need their
 * vouchers again.
 */
export function vouchersToKeep(view: StateView): { readonly key: Uint8Array; readonly value: Uint8Array }[] {
  const prefix = text.encode(batchesPrefix);
  const batches = view.items({ key: prefix, end: prefixEnd(prefix) });
  const worthless = readVouchers(view)
    .filter(({ usedBy }) => usedBy === null || readMember(view, usedBy) === null)
    .slice(0, maxVouchers);
  const trusted = view.get(trustedKey);
  return [
    ...(trusted === null ? [] : [{ key: trustedKey, value: trusted.value }]),
    ...batches.map(({ key, value }) => ({ key, value })),
    ...worthless.map((record) => ({ key: voucherKey(record.id), value: encodeVoucher(record) })),
  ];
}

function itemsBelow(view: StateView, below: string): unknown[] {
  const prefix = text.encode(below);
  return view.items({ key: prefix, end: prefixEnd(prefix) }).map(({ value }) => parseJson(value));
}
