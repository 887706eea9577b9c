/**
 * The rules by which the record of a volume changes. They keep one promise: each `current` copy has every
 * acknowledged write. So a node acknowledges a write alone only after the record has ceased to call the other
 * copy current.  A caller reads the record first and the device second, and stores the result only if the
 * record is still the same. It also stores an unchanged result, because that makes all older decisions fail.
 * Pure.
 */
import type { Copy, VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { type Device, isComplete, isDetached } from './device.ts';

export function copyOn({ copies }: VolumeRecord, node: string): Copy | undefined {
  return copies.find((copy) => copy.node === node);
}

export function peerOf({ copies }: VolumeRecord, node: string): Copy | undefined {
  return copies.find((copy) => copy.node !== node);
}

export function isOnlyCurrent(record: VolumeRecord, node: string): boolean {
  return copyOn(record, node)?.state === 'current' && peerOf(record, node)?.state !== 'current';
}

/** The copies on which a pod could start. */
export function usableCopies({ copies, phase }: VolumeRecord): readonly Copy[] {
  return copies.filter(
    ({ state, problem }) => problem === '' && (state === 'current' || (state === 'new' && phase === 'blank')),
  );
}

export function newCopy(id: number, node: string): Copy {
  return { id, node, state: 'new', bytes: 0, percent: null, problem: '' };
}

export function withCopy(record: VolumeRecord, node: string, change: Partial<Copy>): VolumeRecord {
  return { ...record, copies: record.copies.map((one) => (one.node === node ? { ...one, ...change } : one)) };
}

export function withPeerOutdated(record: VolumeRecord, node: string): VolumeRecord {
  const peer = peerOf(record, node);
  return peer?.state === 'current' ? withCopy(record, peer.node, { state: 'outdated' }) : record;
}

export function withWriter(record: VolumeRecord, writer: string | null): VolumeRecord {
  const phase = record.phase === 'blank' ? 'opened' : record.phase;
  const { takeover, ...rest } = record;
  return { ...(writer === record.writer ? record : rest), writer, phase, isRecalled: false };
}

/** Takes the volume from an offline writer. The new generation keeps its kernel from connecting again. */
export function withWriterDeposed(record: VolumeRecord, survivor: string): VolumeRecord {
  return { ...withWriter(withPeerOutdated(record, survivor), null), generation: record.generation + 1 };
}

/** Gives the copy `kept` a new peer on `node`. The old peer must not be current. */
export function withNewPeer(record: VolumeRecord, kept: Copy, node: string): VolumeRecord {
  const old = peerOf(record, kept.node);
  const retired = old?.state === 'outdated' ? old : record.retired;
  const generation = record.generation + 1;
  const wasPaired = kept.state === 'current' && old !== undefined && old.state !== 'new';
  if (record.phase === 'blank' && wasPaired) {
    // After a disk error, the kept copy may have another DRBD generation than a new copy gets. It has no
    // data, so make it again too.
    const remade = newCopy(generation + 2, kept.node);
    return withNewPeer({ ...record, generation, copies: [remade] }, remade, node);
  }
  return {
    ...record,
    generation,
    copies: [kept, newCopy(generation + 2, node)],
    dismissed: undefined,
    retired: retired?.node === node ? null : retired,
  };
}

/** Exchanges two names. For DRBD, a moved disk is a machine that has restarted with another address. */
export function withNames(record: VolumeRecord, from: string, to: string): VolumeRecord {
  const rename = (node: string): string => (node === from ? to : node === to ? from : node);
  return {
    ...record,
    copies: record.copies.map((copy) => ({ ...copy, node: rename(copy.node) })),
    writer: record.writer && rename(record.writer),
    isRecalled: record.isRecalled && record.writer !== from,
  };
}

/** A restored record may lack later generations, whose numbers must not be used again. */
export function withTrust(record: VolumeRecord, origin: string): VolumeRecord {
  return { ...record, origin, dismissed: undefined, generation: record.generation + 1_000_000 };
}

/** An operator declares a copy current. This is the only rule that can lose acknowledged writes. */
export function withAccepted(record: VolumeRecord, accepted: Copy, origin: string): VolumeRecord {
  const other = record.copies.find(
    ({ node, state }) => node !== accepted.node && (state === 'current' || state === 'outdated'),
  );
  const trusted = withTrust(withWriter(record, null), origin);
  return {
    ...trusted,
    acceptedGeneration: trusted.generation,
    copies: [{ ...accepted, state: 'current', percent: null }],
    retired: other === undefined ? null : { ...other, state: 'outdated' },
    damage: undefined,
  };
}

/** The kernel waits for an answer before it writes alone, and before it overwrites the other copy. */
export type KernelQuestion = 'fence-peer' | 'before-resync-source';

export interface Asking {
  readonly node: string;
  readonly record: VolumeRecord;
  /** The origin that the record has if it can be trusted. */
  readonly origin: string;
  readonly device: Device | null;
}

/** Returns the record that must be stored before the kernel may go on; null if it may not. */
export function answerKernel(question: KernelQuestion, asking: Asking): VolumeRecord | null {
  const { node, record, origin, device } = asking;
  if (device === null || isDetached(device.disk)) return null;
  const isTrusted = record.origin === origin;
  const hasAllWrites =
    isOnlyCurrent(record, node) || (copyOn(record, node)?.state === 'current' && isComplete(device.disk));
  if (question === 'fence-peer')
    return isTrusted && hasAllWrites && record.writer === node ? withPeerOutdated(record, node) : null;
  const peer = peerOf(record, node);
  // Without a trusted record, DRBD's own comparison of the two copies decides.
  if (peer === undefined || (isTrusted && !hasAllWrites)) return null;
  return peer.state === 'new' ? record : withCopy(record, peer.node, { state: 'partial' });
}
