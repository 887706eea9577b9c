/** The steps of `plan-copy.ts` for a volume with a damaged copy. `../damage.ts` has the rules. Pure. */
import type { Copy } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { withAccepted, withCopy } from '../arbiter.ts';
import { damageOf, whyDamaged, withDamage } from '../damage.ts';
import { type Device, isMirrored } from '../device.ts';
import type { ObservedCopy, Step } from './observed-copy.ts';

export function planDamage(seen: ObservedCopy, own: Copy, device: Device): readonly Step[] {
  const { node, record } = seen;
  if (record.damage === undefined) return [];
  const damage = damageOf(record);
  // It must not apply again when the copies return to their former states.
  if (damage === null)
    return [{ kind: 'record', record: withDamage(record, undefined), why: 'the damage is over' }];
  if (whyDamaged(record, node) === '') return damage.state === 'yield' ? planTakeOver(seen, own, device) : [];
  if (device.isPrimary) return device.isFrozen ? [] : [{ kind: seen.isMounted ? 'stopPods' : 'demote' }];
  if (damage.state !== 'overwrite' || !isMirrored(device)) return [];
  const writer = record.writer === node ? null : record.writer;
  const outdated = { ...withCopy(record, node, { state: 'outdated' }), writer };
  return [{ kind: 'invalidate', record: outdated, why: 'this copy is damaged, and the other one is right' }];
}

/** The damaged copy is retired. Its files stay until a new copy is complete, and then go to the trash. */
function planTakeOver(seen: ObservedCopy, own: Copy, device: Device): readonly Step[] {
  const { record, origin, hasFailed, problem } = seen;
  const isWhole = (own.state === 'current' || own.state === 'outdated') && device.disk !== 'Inconsistent';
  if (!isWhole || hasFailed || problem !== '' || record.writer !== null) return [];
  return [{ kind: 'record', record: withAccepted(record, own, origin), why: 'the other copy is damaged' }];
}
