/** The call by which a node gets blocks for its damaged slot. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

const blockSchema = z.object({ part: z.enum(['root', 'verity']), index: z.int() });

export const slotCalls = new CallTable({
  'slots.read': {
    /** The service that reads the slot checks the limits. */
    params: z.object({ rootHash: z.string(), blocks: z.array(blockSchema).readonly() }),
    /** `blocks` is missing if the node has no such slot. */
    result: z.object({
      blocks: z
        .array(blockSchema.extend({ base64: z.string() }))
        .readonly()
        .optional(),
    }),
  },
});
