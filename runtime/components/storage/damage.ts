/**
 * The rules for a damaged copy. They keep it from spoiling the other one: a copy is overwritten only if
 * something shows that the other one is right, and a repair reaches the other copy only after it has worked.
 * Pure.
 */
import type { Damage, VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { copyOn, peerOf, withCopy } from './arbiter.ts';

const damagedClause = 'its file system is damaged';
const overwrittenClause = 'it is damaged, and gets the data of the other copy';

/** Returns null if there is none, or if the copies have changed so that it no longer applies. */
export function damageOf(record: VolumeRecord): Damage | null {
  const { damage, copies } = record;
  const copy = copies.find(({ id }) => id === damage?.copy);
  if (damage === undefined || copy === undefined) return null;
  const needed = damage.state === 'overwrite' ? peerOf(record, copy.node) : copy;
  return needed?.state === 'current' ? damage : null;
}

function stateOn(record: VolumeRecord, node: string): Damage['state'] | null {
  const damage = damageOf(record);
  if (damage === null) return null;
  return damage.copy === copyOn(record, node)?.id || damage.state === 'bothDamaged' ? damage.state : null;
}

export function isRepairing(record: VolumeRecord, node: string): boolean {
  const state = stateOn(record, node);
  return state === 'repair' || state === 'salvage';
}

/** Whether the copy on this node must not connect, because DRBD would send its blocks to the other one. */
export function isIsolated(record: VolumeRecord, node: string): boolean {
  return (stateOn(record, node) ?? 'overwrite') !== 'overwrite';
}

/** Why no pod may use the copy on this node, as a clause; otherwise ''. */
export function whyDamaged(record: VolumeRecord, node: string): string {
  const state = stateOn(record, node);
  if (state === null || isRepairing(record, node)) return '';
  return state === 'overwrite' ? overwrittenClause : damagedClause;
}

/** Returns the damage if the volume stands still until a machine returns, or an operator chooses a copy. */
export function heldDamageOf(record: VolumeRecord): Damage | null {
  const damage = damageOf(record);
  return damage === null || ['overwrite', 'repair', 'salvage'].includes(damage.state) ? null : damage;
}

/** Also sets the problems of the copies, which keep pods and leaders of all versions away from them. */
export function withDamage(record: VolumeRecord, damage: Damage | undefined): VolumeRecord {
  const next = { ...record, damage };
  return record.copies.reduce<VolumeRecord>((result, { node, problem }) => {
    const other = problem === damagedClause || problem === overwrittenClause ? '' : problem;
    return withCopy(result, node, { problem: whyDamaged(next, node) || other });
  }, next);
}

export interface Inspection {
  /** The findings of e2fsck for this node's copy; '' if all its files and folders are intact. */
  readonly own: string;
  /** The same for the other copy; null if it was not there to be checked. */
  readonly other: string | null;
  /** Whether no write was acknowledged since the other copy was outdated. */
  readonly hasOtherAllWrites: boolean;
}

/** Decides what happens after a writer has found its own copy damaged. */
export function judgeDamage(record: VolumeRecord, node: string, inspection: Inspection): Damage {
  const { own, other, hasOtherAllWrites } = inspection;
  const [copy, peer] = [copyOn(record, node)?.id ?? 0, peerOf(record, node)];
  if (other === '') return { copy, state: 'overwrite' };
  // Equal damage has come with a write, so neither copy is better.
  if (other !== null) return { copy, state: own === other ? 'repair' : 'bothDamaged' };
  if (peer?.state === 'current' || (peer?.state === 'outdated' && hasOtherAllWrites))
    return { copy, state: 'yield' };
  return { copy, state: peer?.state === 'outdated' ? 'otherIsOlder' : 'repair' };
}

/** Returns full sentences with the commands that resolve the damage. */
export function explainDamage(record: VolumeRecord, damage: Damage, title: string): string {
  const own = record.copies.find(({ id }) => id === damage.copy)?.node ?? '';
  const other = peerOf(record, own)?.node;
  const accept = (node: string | undefined): string => `trivet volumes accept ${title} --node ${node}`;
  const repair = `repair the one on ${own}, which can cost files: ${accept(own)}`;
  switch (damage.state) {
    case 'yield':
      return `Its file system is damaged on ${own}. The copy on ${other} has all writes, and takes over when that machine runs this version. If it cannot come back, ${repair}`;
    case 'otherIsOlder':
      return `Its file system is damaged on ${own}, and the copy on ${other} lacks the newest writes. Both are kept. Use the older copy with "${accept(other)}", or ${repair}`;
    case 'bothDamaged':
      return `Its file system is damaged on ${own} and on ${other}, in different ways. Both copies are kept. Restore the PVC from a backup under another name (--as), or choose either copy, and ${repair}`;
    default:
      return `Its file system is damaged, and the repair on ${own} has not brought the volume's folder back. Restore the PVC from a backup under another name (--as), or go on with the files that are left: ${accept(own)}`;
  }
}
