/**
 * The records of vouchers in the datastore: the trusted batches, the used and the refused vouchers, and the
 * cluster's charter.
 */

import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';
import type { PutOperation } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { openSealedText, sealText } from '../certificates/authority.ts';
import { readMember } from '../members/roster.ts';
import { nodeIdSchema } from '../node-id-schema.ts';
import { bytesOf, keyOf, ownPrefix, putRecord, rangeOf, readRecord, readRecords } from '../own-records.ts';
import type { BatchDevice } from './format/manifest.ts';
import { voucherIdPattern } from './format/voucher-id.ts';
import { type Charter, charterSchema, type OwnCharter } from './proof.ts';

const text = new TextEncoder();

const charterSealedKey = text.encode(`${ownPrefix}charter-key`);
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

const recordSchema = z.object({
  id: z.string().regex(voucherIdPattern),
  name: z.string().nullable(),
  serial: z.string().nullable(),
  /** The node that used the voucher; null if it was refused before anybody used it. */
  usedBy: nodeIdSchema.nullable(),
  refused: z.boolean(),
});
/** A voucher that was used or refused. Other vouchers have no record. */
export type VoucherRecord = z.infer<typeof recordSchema>;

/** The devices in one value, with the fields that the operator sees. */
const partSchema = z.array(recordSchema.pick({ id: true, name: true, serial: true }));
export type ListedDevice = z.infer<typeof partSchema>[number];

/** If it is damaged, the voucher counts as refused. */
export const voucherRecord = defineRecord({
  title: 'the state of a voucher',
  place: { datastore: 'vouchers/ID' },
  version: 1,
  schema: recordSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

/** If it has a key, machines need a voucher. The leader stores the keys of its configuration again. */
export const trustedRecord = defineRecord({
  title: 'the keys of trusted batches',
  place: { datastore: 'voucher-keys' },
  version: 1,
  schema: z.array(z.string().length(46)).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});
export const trustedKey = keyOf(trustedRecord);

/** The list only informs people, and `trivet vouchers claim` stores it again. */
export const batchRecord = defineRecord({
  title: 'the devices of a batch',
  place: { datastore: 'batches/PART' },
  version: 1,
  schema: partSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export const charterRecord = defineRecord({
  title: 'the charter of the cluster',
  place: { datastore: 'charter' },
  version: 1,
  schema: charterSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});
export const charterKey = keyOf(charterRecord);

export function voucherKey(id: string): Uint8Array {
  return keyOf(voucherRecord, id);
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
  if (stored === null) return { record: null, revision: 0 };
  const refused = { id, name: null, serial: null, usedBy: null, refused: true };
  return { record: voucherRecord.decode(stored.value) ?? refused, revision: stored.modifyRevision };
}

export function readVouchers(view: StateView): VoucherRecord[] {
  return readRecords(view, voucherRecord);
}

export function putTrusted(keys: readonly string[]): PutOperation {
  return putRecord(trustedRecord, [...new Set(keys)].sort());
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
    const key = keyOf(batchRecord, `${batch}/${String(i).padStart(4, '0')}`);
    return { key, value: bytesOf(batchRecord, part) };
  });
}

/**
 * Returns null if the cluster has no charter: either it was founded without one, or the founder
 * has not stored the charter yet.
 */
export function readCharter(view: StateView): Charter | null {
  return readRecord(view, charterRecord);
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
export function putCharter({ charter, privateKey }: OwnCharter, sealingKey: Buffer): PutOperation[] {
  return [
    putRecord(charterRecord, charter),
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
  const batches = view.items(rangeOf(batchRecord));
  const worthless = readVouchers(view)
    .filter(({ usedBy }) => usedBy === null || readMember(view, usedBy) === null)
    .slice(0, maxVouchers);
  return [
    ...[view.get(trustedKey) ?? []].flat(),
    ...batches,
    ...worthless.map((record) => putRecord(voucherRecord, record, record.id)),
  ];
}

/** The devices of all batches that an operator has claimed (`trivet vouchers claim`). */
export function readDevices(view: StateView): readonly ListedDevice[] {
  return readRecords(view, batchRecord).flat();
}
