/**
 * Plans the steps for this node's copy of one volume, the most urgent first. The node takes one step, and
 * then observes again. A later step of the list is for the case that the earlier ones keep failing. Pure.
 */
import type { Copy, VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  copyOn,
  isOnlyCurrent,
  peerOf,
  withCopy,
  withNames,
  withPeerOutdated,
  withTrust,
  withWriter,
  withWriterDeposed,
} from '../arbiter.ts';
import { damageOf, isIsolated, isRepairing, whyDamaged } from '../damage.ts';
import { type Device, isComplete, isDetached, isMirrored } from '../device.ts';
import { deposeMilliseconds, type ObservedCopy, type Step, takeoverMilliseconds } from './observed-copy.ts';
import { planDamage } from './plan-damage.ts';

/** A pod waits this long for the other copy, before it starts with one. */
const patienceMilliseconds = 10_000;

export function planCopy(seen: ObservedCopy): readonly Step[] {
  const { node, record, files, device } = seen;
  const isTrusted = record.origin === seen.origin;
  const own = copyOn(record, node);
  if (device !== null && isDetached(device.disk)) return [{ kind: 'takeDown' }];
  const known = files?.successors ?? files?.record;
  if (!isTrusted && known !== undefined && known.generation > record.generation)
    return store({ ...known, minor: record.minor, origin: '' }, 'this node knows a newer pair of copies');
  if (own === undefined || own.id !== files?.id) return planWithoutCopy(seen, own, isTrusted);
  // A peer that had just caught up may have taken writes in place of a failed disk, and been replaced since.
  const formerPair = pairBeforeReplacement(record, files.record, own);
  // A restored record may have let the node attach its disk, which clears the failure.
  const mayHaveFailed = isTrusted ? seen.hasFailed : formerPair !== null;
  if (mayHaveFailed && isOnlyCurrent(record, node)) {
    // An operator has given up the former peer's writes. Attaching clears the failure.
    const isAccepted = files.record.generation < (record.acceptedGeneration ?? 0);
    if (isTrusted && isAccepted && device === null) return [{ kind: 'attach' }];
    // A new copy has never been connected, and its node makes no files during a comparison.
    const copies = formerPair ?? record.copies.filter(({ state }) => state !== 'new');
    const retired = copies.some((copy) => copy.node === record.retired?.node) ? null : record.retired;
    const doubted = { ...record, copies, retired, origin: '', generation: record.generation + 1 };
    return store(doubted, 'the disk may have missed writes, so the copies must be compared');
  }
  const isSaved = files.record.generation === record.generation && files.origin === seen.origin;
  if (!isSaved) {
    // The saved record must name the old peer for as long as that peer could take writes for a failed disk.
    const hasOldLink = device !== null && device.connection !== 'StandAlone' && !seen.hasRightLink;
    return [{ kind: hasOldLink ? 'disconnect' : 'saveRecord' }];
  }
  if (!isTrusted) return device === null ? [{ kind: 'attach' }] : planComparison(seen, own, device);
  if (own.state === 'new') {
    const state = record.phase === 'blank' ? 'current' : 'partial';
    return store(withCopy(record, node, { state, bytes: files.bytes }), 'the copy was made');
  }
  if (device?.isPrimary && (record.writer !== node || own.state !== 'current')) return [{ kind: 'takeDown' }];
  const isDoubted = seen.hasFailed || (device !== null && !isComplete(device.disk));
  if (isDoubted && own.state === 'current' && !isOnlyCurrent(record, node)) {
    const state = device?.disk === 'Inconsistent' ? 'partial' : 'outdated';
    return store(withCopy(record, node, { state }), 'this copy may lack writes');
  }
  if (device === null) return [{ kind: 'attach' }, ...planRelease(seen, own), ...planReport(seen, own)];
  const link = planLink(seen, device);
  if (link[0]?.kind === 'disconnect') return link;
  return [
    ...link,
    ...planDamage(seen, own, device),
    ...(own.state === 'current' ? [...planPeer(seen, device), ...planWriting(seen, device)] : []),
    ...planRelease(seen, own),
    ...planReport(seen, own),
    ...(files.bytes < record.wantedBytes ? [{ kind: 'growFiles' } as const] : []),
  ];
}

/** Returns the saved copies if the record has replaced their peer since; otherwise null. */
function pairBeforeReplacement(record: VolumeRecord, saved: VolumeRecord, own: Copy): readonly Copy[] | null {
  const peer = peerOf(record, own.node);
  // If the peer is gone without a successor, an operator has accepted this copy.
  if (peer === undefined || record.phase === 'blank' || saved.copies.some(({ id }) => id === peer.id))
    return null;
  // The disk may have come from another node.
  const from = saved.copies.find(({ id }) => id === own.id)?.node ?? own.node;
  return withNames(saved, from, own.node).copies;
}

function store(record: VolumeRecord, why: string): readonly Step[] {
  return [{ kind: 'record', record, why }];
}

function planWithoutCopy(seen: ObservedCopy, own: Copy | undefined, isTrusted: boolean): readonly Step[] {
  const { record, files, device } = seen;
  if (device !== null) return [{ kind: 'takeDown' }];
  if (!isTrusted) return [];
  // A clone makes way for a new copy, but only while its original is sound.
  const { state, problem } = peerOf(record, seen.node) ?? {};
  const makesWay =
    own?.state === 'new' && seen.isClone && seen.isPeerOnline && state === 'current' && problem === '';
  // These files have come with the disk of another node. `components/volumes` corrects the record.
  if (!makesWay && record.copies.some(({ id }) => id === files?.id)) return planRelease(seen, undefined);
  if (own === undefined) {
    // After a restore, the record may not know that these files are the best ones.
    const isSpare = record.copies.filter(({ state }) => state === 'current').length === 2;
    return [...planRelease(seen, own), ...(isSpare ? [{ kind: 'removeFiles' } as const] : planMemory(seen))];
  }
  // Only a new copy may be created. Anything else would turn lost data into an empty volume.
  const creation: Step = { kind: files === null ? 'makeFiles' : 'removeFiles' };
  return [...(own.state === 'new' ? [creation] : []), ...planRelease(seen, own), ...planReport(seen, own)];
}

/** A replaced copy remembers its successors, so that a restored record cannot make it current again. */
function planMemory({ files, record }: ObservedCopy): readonly Step[] {
  const known = files?.successors ?? files?.record;
  return known !== undefined && known.generation < record.generation ? [{ kind: 'saveSuccessors' }] : [];
}

/** After `recover` or `restore`, only the two copies together can tell which one is newer. */
function planComparison(seen: ObservedCopy, own: Copy, device: Device): readonly Step[] {
  const { node, record, origin } = seen;
  const peer = peerOf(record, node);
  // A writer must judge for itself. It may not know yet that its peer has caught up.
  const isEqual = seen.hasRightLink && isMirrored(device) && !device.isPeerPrimary;
  // The mark `Outdated` is from an earlier peer: a node saves each new pair before it connects.
  const isWhole = isComplete(device.disk) || device.disk === 'Outdated';
  if (peer === undefined ? isWhole : isEqual) {
    const writer = device.isPrimary ? node : null;
    const copies = record.copies.map((copy) => ({ ...copy, state: 'current', percent: null }) as const);
    return store({ ...withTrust(withWriter(record, writer), origin), copies }, 'the copies were compared');
  }
  const state = device.disk === 'Inconsistent' ? 'partial' : 'outdated';
  const isTold = own.state === state && own.problem === '';
  return [
    ...planConnection(seen, device, peer !== undefined),
    ...(isTold
      ? []
      : store(withCopy(record, node, { state, problem: '' }), 'the copy awaits its comparison')),
  ];
}

/** Unlike a recall, this waits until the link breaks. So a slow agent does not cost a writer its volume. */
function takesOver({ node, record, aloneMilliseconds }: ObservedCopy): boolean {
  const isDue = record.takeover === 'due' && !record.isRecalled && record.writer !== node;
  return isDue && aloneMilliseconds >= takeoverMilliseconds;
}

function planLink(seen: ObservedCopy, device: Device): readonly Step[] {
  const { node, record } = seen;
  // Without its peer, a recalled writer freezes, and then stops its pods.
  const isFencing = (record.isRecalled && record.writer !== node) || takesOver(seen);
  const isWanted =
    peerOf(record, node) !== undefined &&
    !isFencing &&
    !needsForce(seen, device) &&
    !isIsolated(record, node);
  return planConnection(seen, device, isWanted);
}

function planConnection({ hasRightLink }: ObservedCopy, device: Device, isWanted: boolean): readonly Step[] {
  if (device.connection === 'StandAlone') return isWanted ? [{ kind: 'connect' }] : [];
  return isWanted && hasRightLink ? [] : [{ kind: 'disconnect' }];
}

/** Whether the record knows better than the kernel. A promotion then tells the kernel. */
export function needsForce({ record, node }: Pick<ObservedCopy, 'record' | 'node'>, device: Device): boolean {
  return isOnlyCurrent(record, node) && !isComplete(device.disk);
}

function planPeer(seen: ObservedCopy, device: Device): readonly Step[] {
  const { node, record, aloneMilliseconds } = seen;
  const peer = peerOf(record, node);
  if (record.isRecalled && record.writer !== node && aloneMilliseconds >= deposeMilliseconds)
    return store(withWriterDeposed(record, node), 'the offline writer was deposed');
  if (takesOver(seen) && device.connection === 'StandAlone')
    return store(withWriterDeposed(record, node), 'the lost writer was deposed');
  if (record.takeover === 'wanted' && record.writer === node)
    return store({ ...record, takeover: 'armed' }, 'this node is ready for a fast failover');
  if (peer === undefined || peer.state === 'new') return [];
  if (peer.id === record.dismissed)
    return peer.state === 'current' && record.writer !== peer.node
      ? store(withPeerOutdated(record, node), 'the other copy will be replaced')
      : [];
  if (peer.state === 'current')
    return isDetached(device.peerDisk)
      ? store(withPeerOutdated(record, node), 'the other disk has failed')
      : [];
  // A copy that will be overwritten still counts as equal for the kernel.
  if (damageOf(record)?.copy === peer.id) return [];
  if (!isMirrored(device)) return [];
  const mirrored = withCopy(record, peer.node, { state: 'current', percent: null });
  return store({ ...mirrored, retired: null }, 'both copies are current');
}

function planWriting(seen: ObservedCopy, device: Device): readonly Step[] {
  const { node, record, wantedMilliseconds } = seen;
  if (whyDamaged(record, node) !== '') return [];
  if (device.isPrimary) return device.isFrozen ? [] : planPrimary(seen, device);
  const isFree = (record.writer ?? node) === node && !device.isPeerPrimary;
  if (!isFree || (wantedMilliseconds === null && !needsForce(seen, device))) return [];
  const taken = withWriter(record, node);
  if (isMirrored(device)) return [{ kind: 'promote', record: taken, why: 'this node writes to both copies' }];
  const { state, problem } = peerOf(record, node) ?? {};
  const isExpected = seen.isPeerOnline && problem === '' && (state === 'current' || state === 'new');
  if (isExpected && wantedMilliseconds !== null && wantedMilliseconds < patienceMilliseconds) return [];
  return [{ kind: 'promote', record: withPeerOutdated(taken, node), why: 'this node writes alone' }];
}

function planPrimary(seen: ObservedCopy, device: Device): readonly Step[] {
  const { record } = seen;
  const { copies, wantedBytes } = record;
  if (seen.wantedMilliseconds === null && !seen.isUsed) return [{ kind: 'demote' }];
  if (isRepairing(record, seen.node)) return [{ kind: 'repair' }];
  if (!seen.isMounted) return [{ kind: 'mount' }];
  // The next mount checks both copies. After `takeDown`, DRBD would first copy the busy areas.
  if (seen.needsRepair) return [{ kind: 'stopPods' }];
  if (record.phase !== 'formatted') return store({ ...record, phase: 'formatted' }, 'it has a file system');
  const hasRoom =
    copies.every(({ bytes }) => bytes >= wantedBytes) && (copies.length === 1 || isMirrored(device));
  return record.fileSystemBytes < wantedBytes && hasRoom ? [{ kind: 'growFileSystem' }] : [];
}

function planRelease(seen: ObservedCopy, own: Copy | undefined): readonly Step[] {
  const { node, record, device } = seen;
  if (record.writer !== node || device?.isPrimary) return [];
  const isNeeded = seen.wantedMilliseconds !== null || seen.isUsed;
  if (isNeeded && own?.state === 'current' && seen.problem === '') return [];
  return store(withWriter(record, null), 'this node no longer writes');
}

function planReport({ node, record, files, problem, percent }: ObservedCopy, own: Copy): readonly Step[] {
  const bytes = files?.id === own.id ? files.bytes : own.bytes;
  if (own.problem === problem && own.percent === percent && own.bytes === bytes) return [];
  // A restored record can be older than the last growth.
  const wantedBytes = Math.max(record.wantedBytes, bytes);
  return store(
    { ...withCopy(record, node, { problem, percent, bytes }), wantedBytes },
    'the copy has changed',
  );
}
