/** Declares the component that verifies and repairs the system’s slots. */
import type { Declaration } from '../declaration.ts';

export const slots = {
  name: 'slots',
  startsAfterPods: true,
  problems: {
    SlotDamaged: {
      command: 'trivet update status',
      help: 'Blocks of a system slot are damaged, and the machine has not been able to [repair them](updates.md#a-damaged-slot). Install an update, or replace the disk.',
    },
    SlotRepaired: {
      help: 'The machine has repaired a damaged slot. This is shown for up to a week. Replace the disk if it happens again.',
    },
  },
} as const satisfies Declaration;
