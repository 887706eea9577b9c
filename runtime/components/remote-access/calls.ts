/** The call by which two machines compare their last requests to open or close. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

/** It has a duration and no date, because the clocks of machines differ. */
export const sharedOpeningSchema = z.object({
  /** A request with a higher number replaces the earlier ones. */
  serial: z.number(),
  operator: z.string(),
  millisecondsLeft: z.number().min(0),
});
export type SharedOpening = z.infer<typeof sharedOpeningSchema>;

export const openingCalls = new CallTable({
  'remote-access.compare': { params: sharedOpeningSchema, result: sharedOpeningSchema },
});
