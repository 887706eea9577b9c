/** The page `/stats/usage`, by which a node tells the other members its use of processor and memory. */
import * as z from 'zod';

const amount = z.number().nonnegative();
const usageSchema = z.object({ nanocores: amount, memoryBytes: amount, windowMilliseconds: amount });

export const nodeUsageSchema = z.object({
  timeMilliseconds: amount,
  node: usageSchema.nullable(),
  /** The containers of each pod, by its UID. */
  pods: z.record(z.string(), z.array(usageSchema.extend({ name: z.string() }))),
});

export type Usage = z.infer<typeof usageSchema>;
export type NodeUsage = z.infer<typeof nodeUsageSchema>;
