/** The calls by which nodes ask each other about the volumes on their disks. */
import * as z from 'zod';
import { factsSchema } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { CallTable, noResult } from '../../runner/call-table.ts';

const storedVolumeSchema = z.object({
  id: z.string(),
  node: z.string(),
  /** Null for the data partition. */
  disk: z.string().nullable(),
  /** The name that its PersistentVolume had; '' if it is unknown. */
  volume: z.string(),
  /** `NAMESPACE/NAME`; '' if it is unknown. */
  claim: z.string(),
  isReplicated: z.boolean(),
  /** Whether its volume went on with other files. */
  isReplaced: z.boolean(),
  /** Null if measuring takes too long. */
  bytes: z.number().nullable(),
  /** Null if it stays until an operator erases it. */
  trash: z.object({ date: z.string(), minutesLeft: z.number() }).nullable(),
});
export type StoredVolume = z.infer<typeof storedVolumeSchema>;

export const diskCalls = new CallTable({
  'volumes.look': { result: z.object({ isLocked: z.boolean() }) },
  'volumes.has': { params: z.object({ name: z.string(), copy: z.number().nullable() }), result: z.boolean() },
  'volumes.stored': { result: z.array(storedVolumeSchema).readonly() },
  'volumes.revive': { params: z.object({ id: z.string() }), result: factsSchema },
  'volumes.erase': { params: z.object({ ids: z.array(z.string()), record: z.string() }), result: noResult },
});

export const offerCalls = new CallTable({ 'volumes.mayOffer': { result: z.boolean() } });
