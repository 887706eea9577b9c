/** Judges a volume for its operator. Pure. */
import type { Copy, VolumeHealth } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { peerOf, usableCopies } from '../arbiter.ts';
import { explainDamage, heldDamageOf } from '../damage.ts';
import { sizeText } from '../volume-object.ts';
import { chooseMachine } from './placement.ts';
import { machineOf, nodesWithoutRoom, type ObservedVolume } from './plan-volume.ts';

export function healthOf(seen: ObservedVolume, title: string): VolumeHealth {
  const { record, origin } = seen;
  const [good, second] = usableCopies(record).filter(({ node }) => machineOf(seen, node)?.isOnline);
  if (record.origin !== origin || good === undefined)
    return {
      state: 'unavailable',
      sentence: `The volume ${title} is unavailable. ${explainLoss(seen, title)}`,
    };
  if (second !== undefined) {
    const full = nodesWithoutRoom(seen).join(' and ');
    const sentence = `The volume ${title} cannot grow to ${sizeText(seen.requestedBytes)}. Free space on ${full}.`;
    return { state: 'healthy', sentence: full && sentence };
  }
  const first = `The volume ${title} has only one usable copy. It is on ${good.node}.`;
  const other = peerOf(record, good.node);
  const isComing = other !== undefined && (other.percent !== null || other.state === 'new');
  if (isComing && whyUnusable(seen, other) === '')
    return { state: 'syncing', sentence: `${first} ${other.node} is receiving the data: keep both running.` };
  return { state: 'degraded', sentence: `${first} ${explainRepair(seen, good, other)}` };
}

function whyUnusable(seen: ObservedVolume, { node, problem }: Copy): string {
  const machine = machineOf(seen, node);
  if (machine === undefined) return `${node} was removed with its copy.`;
  if (!machine.isOnline) return `${node} is offline.`;
  return problem && `The copy on ${node} is unusable: ${problem}.`;
}

function explainRepair(seen: ObservedVolume, good: Copy, other: Copy | undefined): string {
  const bytes = seen.record.wantedBytes;
  const machines = seen.machines.filter(({ name }) => name !== other?.node);
  const plan =
    chooseMachine(machines, { bytes, beside: good.node }) === undefined
      ? `For a new copy, another machine needs ${sizeText(bytes)} of free space and the addon storage.`
      : 'If this lasts, another machine gets a new copy.';
  if (other === undefined) return plan;
  // A site with two machines for copies needs no third one.
  const isPair = machines.every(({ name, isWitness }) => name === good.node || isWitness);
  if (isPair && machines.length > 1 && machineOf(seen, other.node)?.isOnline === false)
    return `${other.node} is offline. Its copy catches up when it returns. If it is broken, replace it: a witness keeps no copies.`;
  return `${whyUnusable(seen, other) || `The copy on ${other.node} is not connected: check the network between them.`} ${plan}`;
}

function explainLoss(seen: ObservedVolume, title: string): string {
  const { record, origin } = seen;
  const { copies, retired } = record;
  const isTrusted = record.origin === origin;
  const damage = isTrusted ? heldDamageOf(record) : null;
  if (damage !== null) return explainDamage(record, damage, title);
  const needed = copies.filter(({ state }) => !isTrusted || state === 'current' || record.phase === 'blank');
  const nodes = needed.map(({ node }) => node).join(' and ');
  const older = [...copies, ...(retired ? [retired] : [])].find(
    (copy) => copy.state === 'outdated' && whyUnusable(seen, copy) === '',
  );
  const sentences = [
    isTrusted
      ? `Its current data is on ${nodes}.`
      : `After a recovery, a restore or a disk error, its copies on ${nodes} must be compared.`,
    ...needed.map((copy) => whyUnusable(seen, copy)),
    older === undefined
      ? 'If no copy can come back, restore the PVC from a backup, or delete it to begin with an empty one.'
      : `If no other copy can come back, use the one that may be older: trivet volumes accept ${title} --node ${older.node}`,
  ];
  return sentences.filter((sentence) => sentence !== '').join(' ');
}
