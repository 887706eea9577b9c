/** Decides what `trivet volumes accept` does, and what the operator must know before. Pure. */
import { AdminRefusal } from '../../admin/server.ts';
import type { Copy, VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { peerOf, usableCopies, withAccepted } from './arbiter.ts';
import { canCompare, comparisonOf } from './comparison.ts';
import { heldDamageOf, whyDamaged, withDamage } from './damage.ts';

export interface Choice {
  readonly record: VolumeRecord;
  /** The origin that the record has if it can be trusted. */
  readonly origin: string;
  readonly title: string;
  /** The node of the chosen copy. */
  readonly node: string;
  readonly online: readonly string[];
}

export interface PlannedAcceptance {
  readonly record: VolumeRecord;
  readonly warnings: readonly string[];
  readonly outcome: string;
}

const refusal = (sentence: string) => new AdminRefusal('refused', sentence);

/** @throws AdminRefusal */
export function planAcceptance(choice: Choice): PlannedAcceptance {
  const { record, origin, title, node, online } = choice;
  const isTrusted = record.origin === origin;
  if (isTrusted && canCompare(record) && comparisonOf(record).differing > 0) return planOverwrite(choice);
  if (isTrusted && heldDamageOf(record) !== null && whyDamaged(record, node) !== '')
    return planSalvage(choice);
  const good = isTrusted && usableCopies(record).find((copy) => online.includes(copy.node));
  if (good) throw refusal(`${title} has a current copy on ${good.node}, so there is nothing to accept.`);
  const copy = requireOnlineCopy(choice);
  if (copy.problem !== '') throw refusal(`The copy on ${node} is unusable: ${copy.problem}.`);
  if (copy.state !== 'outdated')
    throw refusal(`${node} has reported no complete copy. If that stays so, restore the PVC from a backup.`);
  const others = record.copies.flatMap((one) => (one.node === node ? [] : one.node)).join(' and ');
  const isDamaged = heldDamageOf(record) !== null;
  return {
    record: withAccepted(record, copy, origin),
    warnings: [
      `The copy of ${title} on ${node} may lack the newest writes. The application then finds older data.`,
      isDamaged
        ? `The damaged copy on ${others} goes to the trash.`
        : `Any newer data on ${others || 'other machines'} is lost, also if that machine returns. Make sure that it is switched off.`,
    ],
    outcome: `The copy of ${title} on ${node} is now the current one.`,
  };
}

function planOverwrite(choice: Choice): PlannedAcceptance {
  const { record, title, node } = choice;
  const kept = requireOnlineCopy({ ...choice, record: { ...record, retired: null } });
  const other = peerOf(record, kept.node)!;
  return {
    record: withDamage(record, { copy: other.id, state: 'overwrite' }),
    warnings: [
      `Where the copies of ${title} differ, the one on ${other.node} is overwritten with the data of ${node}.`,
      ...(record.writer === other.node ? [`The pods on ${other.node} that use the volume are killed.`] : []),
    ],
    outcome: `The copy of ${title} on ${other.node} now gets the data of ${node}.`,
  };
}

function planSalvage(choice: Choice): PlannedAcceptance {
  const { record, origin, title, node } = choice;
  const copy = requireOnlineCopy(choice);
  const other = peerOf(record, node);
  const age = copy.state === 'current' ? [] : ['It may also lack the newest writes.'];
  return {
    record: withDamage(withAccepted(record, copy, origin), { copy: copy.id, state: 'salvage' }),
    warnings: [
      `The copy of ${title} on ${node} is damaged. After its repair, files can be missing, or have numbers as names.`,
      ...age,
      ...(other === undefined ? [] : [`The copy on ${other.node} goes to the trash.`]),
    ],
    outcome: `The copy of ${title} on ${node} is repaired when a pod needs it.`,
  };
}

function requireOnlineCopy({ record: { copies, retired }, node, online }: Choice): Copy {
  const all = retired === null ? copies : [...copies, retired];
  const copy = all.find((one) => one.node === node);
  if (copy === undefined)
    throw refusal(`${node} has no copy. Choose ${all.map((one) => one.node).join(' or ')}.`);
  if (!online.includes(node)) throw refusal(`${node} is offline: start it first.`);
  return copy;
}
