/**
 * The boot chains know only whether a slot has tries left. A note on the data partition adds why it has
 * none: it is staged, or its trial has recorded a failure. Pure.
 */
import * as z from 'zod';
import type { OtherSlot } from '../../admin/protocol.ts';
import { contactKinds } from './contacts.ts';

const version = z.string();

export const slotNoteSchema = z.discriminatedUnion('kind', [
  /** A rollout has installed the version, without tries or with them. */
  z.object({ version, kind: z.enum(['staged', 'armed']) }),
  z.object({ version, kind: z.literal('unhealthy'), reason: z.string() }),
  z.object({
    version,
    kind: z.literal('noContact'),
    reason: z.string(),
    lost: z.array(z.enum(contactKinds)).readonly(),
  }),
]);
export type SlotNote = z.infer<typeof slotNoteSchema>;

/** @param slot the other slot, as the boot chain sees it */
export function withNote(slot: OtherSlot, note: SlotNote | null): OtherSlot {
  if (note === null || note.version !== slot.version) return slot;
  if (slot.state === 'trial')
    return note.kind === 'staged' || note.kind === 'armed' ? { ...slot, isOfRollout: true } : slot;
  if (slot.state !== 'failed') return slot;
  switch (note.kind) {
    case 'staged':
      return { ...slot, state: 'staged', isOfRollout: true };
    case 'armed':
      return slot;
    case 'unhealthy':
      return { ...slot, failure: { kind: note.kind, reason: note.reason } };
    case 'noContact':
      return { ...slot, failure: { kind: note.kind, reason: note.reason, lost: note.lost } };
  }
}
