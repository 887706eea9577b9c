/** The call by which two nodes compare their copies of a volume. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

/** The blocks of one call: 4 MiB. */
export const pieceBlocks = 1024;

export const storageCalls = new CallTable({
  'replicas.checksums': {
    params: z.object({
      volume: z.string(),
      first: z.int().min(0),
      count: z.int().min(0).max(pieceBlocks),
    }),
    /** As the helper's `checksumBlocks` answers. */
    result: z.object({ checksums: z.string() }),
  },
});
