/**
 * The operator's actions on vouchers: list them, refuse one, allow it again, or claim a batch of machines for
 * this cluster. Runs on the leader.
 */

import type { ValidParams } from '../../admin/methods.ts';
import type { VouchersAnswer } from '../../admin/protocol.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { MemberContext } from '../member-context.ts';
import { authorityKey, readMember, readTrustBundle } from '../members/roster.ts';
import { trustedKeys } from './admission.ts';
import { fingerprintOfKey } from './format/batch-key.ts';
import { readClaim } from './format/manifest.ts';
import { parsePublicVoucher } from './format/voucher.ts';
import { createCharter, maxSignatures, type OwnCharter, signCharter } from './proof.ts';
import {
  charterKey,
  encodeBatch,
  encodeTrusted,
  encodeVoucher,
  type ListedDevice,
  putCharter,
  readBatches,
  readCharter,
  readOwnCharter,
  readTrusted,
  readVoucher,
  readVouchers,
  trustedKey,
  type VoucherRecord,
  voucherKey,
} from './records.ts';

/** Carries out the action and returns the state afterwards. Throws `RpcError` or `StoreError`. */
export async function serveVouchers(
  context: MemberContext,
  params: ValidParams<'vouchers'>,
): Promise<VouchersAnswer> {
  switch (params.action) {
    case 'list':
      break;
    case 'refuse':
      await refuse(context, params.id);
      break;
    case 'allow':
      await allow(context, params.id);
      break;
    case 'claim':
      return describe(context, await claimBatch(context, params.claim));
  }
  return describe(context, null);
}

async function refuse(context: MemberContext, voucherId: string): Promise<void> {
  const { replica, store, log } = context;
  const view = replica.machine.view;
  const { record, revision } = readVoucher(view, voucherId);
  if (record?.usedBy) {
    const name = readMember(view, record.usedBy)?.name;
    throw new RpcError(
      'usedVoucher',
      name === undefined
        ? `The voucher ${voucherId} was used by node ${record.usedBy}, which is no longer a member. A used voucher admits no other machine, so it need not be refused.`
        : `The voucher ${voucherId} was used by ${name} (${record.usedBy}), which is a member. To take that machine out: trivet remove-node ${record.usedBy}`,
    );
  }
  if (record?.refused) return;
  const device = findDevice(view, voucherId);
  const { name, serial } = device ?? { name: null, serial: null };
  const value = encodeVoucher({ id: voucherId, name, serial, usedBy: null, refused: true });
  await changeRecord(store, voucherId, revision, { operation: 'put', key: voucherKey(voucherId), value });
  log.warn({ voucher: voucherId }, 'a voucher was refused: it admits no machine');
}

async function allow({ replica, store, log }: MemberContext, voucherId: string): Promise<void> {
  const { record, revision } = readVoucher(replica.machine.view, voucherId);
  if (!record?.refused)
    throw new RpcError(
      'unknownVoucher',
      `The voucher ${voucherId} is not refused: trivet vouchers lists all vouchers.`,
    );
  await changeRecord(store, voucherId, revision, { operation: 'delete', key: voucherKey(voucherId) });
  log.warn({ voucher: voucherId }, 'a refused voucher is allowed again');
}

type Operation = NonNullable<Parameters<MemberContext['store']['transact']>[0]['success']>[number];

async function changeRecord(
  store: MemberContext['store'],
  voucherId: string,
  revision: number,
  operation: Operation,
): Promise<void> {
  const { succeeded } = await store.transact({
    compare: [{ target: 'modifyRevision', key: voucherKey(voucherId), is: revision }],
    success: [operation],
  });
  if (!succeeded)
    throw new RpcError(
      'busy',
      `The voucher ${voucherId} has just been used or changed: trivet vouchers shows its state.`,
    );
}

/**
 * Claims a batch of machines. The list of devices is stored first. Then one transaction marks the batch's key
 * as trusted and stores the charter. The charter proves to the devices that this cluster is theirs.
 */
async function claimBatch(context: MemberContext, text: string): Promise<string> {
  const { replica, store, clusterName, clusterId, sealing, log } = context;
  const claim = readClaim(text);
  if ('fault' in claim) throw new RpcError('invalid', `The batch is not taken over: ${claim.fault}.`);
  const { manifest, voucher } = claim;
  if (manifest.cluster !== clusterName)
    throw new RpcError(
      'otherCluster',
      `The batch ${manifest.batch} was made for the cluster "${manifest.cluster}", and this is "${clusterName}".`,
    );
  const view = replica.machine.view;
  const known = readCharter(view)?.signatures ?? [];
  if (known.length >= maxSignatures && !known.some((each) => each.voucher === voucher.text))
    throw new RpcError(
      'tooMany',
      `This cluster cannot take over another batch: its charter has the maximum of ${maxSignatures} signatures.`,
    );
  for (const part of encodeBatch(manifest.batch, manifest.devices))
    await store.transact({ success: [{ operation: 'put', ...part }] });
  const bundle = readTrustBundle(view);
  if (bundle === null || sealing.key === null)
    throw new RpcError('notReady', 'This node has no copy of the CA yet: try again.');
  const cluster = { name: clusterName, id: clusterId, bundle };
  // A cluster that was founded without a charter gets one now.
  const own = readOwnCharter(view, sealing.key) ?? createCharter(cluster);
  const charter = signCharter(own.charter, voucher, cluster);
  const revisionOf = (key: Uint8Array): number => view.get(key)?.modifyRevision ?? 0;
  const { keys } = readTrusted(view);
  const { succeeded } = await store.transact({
    compare: [charterKey, trustedKey, authorityKey].map((key) => {
      return { target: 'modifyRevision', key, is: revisionOf(key) };
    }),
    success: [
      { operation: 'put', key: trustedKey, value: encodeTrusted([...keys, manifest.key]) },
      ...putCharter({ ...own, charter }, sealing.key),
    ],
  });
  if (!succeeded) throw new RpcError('busy', 'The cluster has just changed: take the batch over again.');
  log.warn(
    { batch: manifest.batch, devices: manifest.devices.length, key: fingerprintOfKey(manifest.key) },
    'a batch was taken over: from now on, a machine needs a voucher, a token or an approval to join',
  );
  return manifest.batch;
}

/**
 * Runs on the leader, in every round of its duties: stores the batch keys from the leader's configuration in
 * the datastore, so that all members trust them. Rejects with `StoreError`.
 */
export async function adoptKeys({ replica, store, settings }: MemberContext): Promise<void> {
  const { keys, revision } = readTrusted(replica.machine.view);
  const missing = (settings.now.cluster.enrolment.vouchers ?? []).filter((key) => !keys.includes(key));
  if (missing.length === 0) return;
  await store.transact({
    compare: [{ target: 'modifyRevision', key: trustedKey, is: revision }],
    success: [{ operation: 'put', key: trustedKey, value: encodeTrusted([...keys, ...missing]) }],
  });
}

/**
 * The records that a founder stores together with its CA: the charter, and its own voucher, marked as used.
 */
export function foundingRecords(
  own: OwnCharter | null,
  founder: VoucherRecord['usedBy'],
  sealingKey: Buffer,
): { readonly operation: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }[] {
  if (own === null) return [];
  const used = own.charter.signatures.flatMap((signed) => {
    const voucher = parsePublicVoucher(signed.voucher);
    if (voucher?.kind !== 'device') return [];
    const { id: voucherId, name, serial } = voucher;
    const value = encodeVoucher({ id: voucherId, name, serial, usedBy: founder, refused: false });
    return [{ operation: 'put' as const, key: voucherKey(voucherId), value }];
  });
  return [...putCharter(own, sealingKey), ...used];
}

function findDevice(view: StateView, voucherId: string): ListedDevice | null {
  for (const part of readBatches(view)) {
    const found = part.find((device) => device.id === voucherId);
    if (found) return found;
  }
  return null;
}

function describe({ replica, settings }: MemberContext, claimed: string | null): VouchersAnswer {
  const view = replica.machine.view;
  const records = new Map(readVouchers(view).map((record) => [record.id, record]));
  const devices = readBatches(view).flat();
  const listed = new Set(devices.map((device) => device.id));
  const more = [...records.values()].filter((record) => !listed.has(record.id));
  const describeOne = (device: ListedDevice): VouchersAnswer['vouchers'][number] => {
    const { usedBy = null, refused = false } = records.get(device.id) ?? {};
    const state = refused ? 'refused' : usedBy === null ? 'never seen' : 'used';
    const usedByName = usedBy === null ? null : (readMember(view, usedBy)?.name ?? null);
    return { ...device, state, usedBy, usedByName };
  };
  return {
    claimed,
    keys: trustedKeys(view, settings.now.cluster.enrolment.vouchers).map((key) => ({
      key,
      fingerprint: fingerprintOfKey(key),
    })),
    vouchers: [...devices, ...more.map(({ id: own, name, serial }) => ({ id: own, name, serial }))].map(
      describeOne,
    ),
  };
}
