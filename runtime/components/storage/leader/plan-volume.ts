/** The leader's decisions about one volume: recalling its writer, replacing a copy, and growing it. Pure. */
import type { Copy, VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { newCopy, peerOf, usableCopies, withNewPeer } from '../arbiter.ts';
import { chooseMachine, hasRoom, type Machine } from './placement.ts';
import { type ObservedUsers, planTakeover } from './plan-takeover.ts';

export interface ObservedVolume
  extends Partial<Pick<ObservedUsers, 'wantsFastFailover' | 'strandedMilliseconds'>> {
  readonly record: VolumeRecord;
  /** The origin that the record has if it can be trusted. */
  readonly origin: string;
  readonly machines: readonly Machine[];
  /** The nodes of the pods that use the volume, and are not being deleted. */
  readonly userNodes: readonly string[];
  readonly requestedBytes: number;
  /** How long `isStalled` has been true for a copy. */
  readonly stalledMilliseconds: (copy: Copy) => number;
  readonly replaceAfterMilliseconds: number;
}

/** A node that reports a problem will not come back with a good copy, so there is less to wait for. */
const problemMilliseconds = 60_000;

/** Whether the copy neither protects the data, nor is on its way to that. */
export function isStalled({ state, percent, problem }: Copy, isOnline: boolean): boolean {
  return !isOnline || problem !== '' || (state !== 'current' && percent === null);
}

/** Returns null if the record stays as it is. */
export function planVolume(seen: ObservedVolume): VolumeRecord | null {
  const { record, origin } = seen;
  // A new record names only the cluster, because its object had no UID yet.
  if (record.origin === origin.split('/')[0]) return { ...record, origin };
  if (record.origin !== origin) return null;
  const isWriterOnline = machineOf(seen, record.writer ?? '')?.isOnline === true;
  const users = { wantsFastFailover: false, strandedMilliseconds: 0, ...seen, isWriterOnline };
  return planRecall(seen) ?? planTakeover(users) ?? planCopies(seen) ?? planGrowth(seen);
}

export function machineOf({ machines }: Pick<ObservedVolume, 'machines'>, node: string): Machine | undefined {
  return machines.find(({ name }) => name === node);
}

function planRecall(seen: ObservedVolume): VolumeRecord | null {
  const { record, userNodes } = seen;
  const { writer } = record;
  if (writer === null) return null;
  const isRecalled =
    !machineOf(seen, writer)?.isOnline &&
    !userNodes.includes(writer) &&
    peerOf(record, writer)?.state === 'current';
  return isRecalled === record.isRecalled ? null : { ...record, isRecalled };
}

function planCopies(seen: ObservedVolume): VolumeRecord | null {
  const { record, machines } = seen;
  const good = usableCopies(record).filter(({ node }) => machineOf(seen, node)?.isOnline);
  // The writer's copy is never the one that is replaced.
  const keepable = good.filter(({ node }) => node === (record.writer ?? node));
  const isLeaving = ({ node }: Copy): boolean => machineOf(seen, node)?.isLeaving === true;
  const kept = keepable.find((copy) => !isLeaving(copy)) ?? keepable[0];
  const unchanged = record.dismissed === undefined ? null : { ...record, dismissed: undefined };
  if (kept === undefined) return planFreshStart(seen) ?? unchanged;
  const old = peerOf(record, kept.node);
  // A copy that is made again on its own node reuses its space.
  const offers = machines.map((one) => {
    const own = [old, record.retired].find((copy) => copy?.node === one.name);
    return own && one.freeBytes !== null ? { ...one, freeBytes: one.freeBytes + own.bytes } : one;
  });
  const avoid = [old?.node, record.retired?.node];
  const chosen = chooseMachine(offers, { bytes: record.wantedBytes, beside: kept.node, avoid });
  if (chosen === undefined) return unchanged;
  const isNeeded =
    old === undefined || isLeaving(old) || isHopeless(seen, old, chosen) || isBetter(seen, kept, old, chosen);
  if (!isNeeded) return unchanged;
  if (old?.state !== 'current') return withNewPeer(record, kept, chosen.name);
  // Only the node of the kept copy knows whether its disk is still good.
  return record.dismissed === old.id ? null : { ...record, dismissed: old.id };
}

function isHopeless(seen: ObservedVolume, copy: Copy, chosen: Machine): boolean {
  const stalled = seen.stalledMilliseconds(copy);
  if (machineOf(seen, copy.node) === undefined) return true;
  if (copy.problem !== '') return stalled >= Math.min(problemMilliseconds, seen.replaceAfterMilliseconds);
  return chosen.name !== copy.node && stalled >= seen.replaceAfterMilliseconds;
}

function isBetter(seen: ObservedVolume, kept: Copy, old: Copy, chosen: Machine): boolean {
  const [domain, oldDomain] = [kept, old].map(({ node }) => machineOf(seen, node)?.domain);
  return (
    (old.state === 'current' || old.id === seen.record.dismissed) &&
    oldDomain === domain &&
    chosen.domain !== domain &&
    chosen.fitsPod
  );
}

/** A volume that never had a writer has no data, so it may begin again anywhere. */
function planFreshStart(seen: ObservedVolume): VolumeRecord | null {
  const { record, machines } = seen;
  if (record.phase !== 'blank') return null;
  const avoid = record.copies.map(({ node }) => node);
  const chosen = chooseMachine(machines, { bytes: record.wantedBytes, avoid });
  if (chosen === undefined || !record.copies.every((copy) => isHopeless(seen, copy, chosen))) return null;
  const generation = record.generation + 1;
  return { ...record, generation, copies: [newCopy(generation + 2, chosen.name)] };
}

function planGrowth(seen: ObservedVolume): VolumeRecord | null {
  const { record, requestedBytes } = seen;
  if (requestedBytes <= record.wantedBytes || nodesWithoutRoom(seen).length > 0) return null;
  return { ...record, wantedBytes: requestedBytes };
}

/** The nodes that keep the volume from growing. */
export function nodesWithoutRoom(seen: ObservedVolume): readonly string[] {
  const { record, requestedBytes } = seen;
  const more = requestedBytes - record.wantedBytes;
  return record.copies.flatMap(({ node }) => {
    const machine = machineOf(seen, node);
    return more <= 0 || (machine !== undefined && hasRoom(machine, more)) ? [] : node;
  });
}
