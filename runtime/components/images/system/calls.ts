/** The calls by which one node shares the images of all systems. */
import * as z from 'zod';
import { CallTable } from '../../runner/call-table.ts';
import { digestSchema } from '../manifest.ts';
import { recordSchema } from '../store/record.ts';

/** From the best source to the worst. `unproven` is another slot that has not passed its trial. */
export const places = ['running', 'copy', 'other', 'unproven'] as const;

const heldSchema = z.object({
  name: z.string(),
  place: z.enum(places),
  id: z.string(),
  version: z.string(),
  /** The manifest of a copy. */
  digest: z.string().exactOptional(),
});
export type Held = z.infer<typeof heldSchema>;

const inventorySchema = z.object({
  platform: z.string(),
  images: z.array(heldSchema).readonly(),
});
export type Inventory = z.infer<typeof inventorySchema>;

const questionSchema = z.object({
  names: z.array(z.string()).readonly(),
  /** Set if the cluster wants no other images, so that nodes may free their copies of those. */
  isAllWanted: z.boolean(),
});
export type Question = z.infer<typeof questionSchema>;

export const sharingCalls = new CallTable({
  /** A node that runs no containers answers null. */
  'images.inventory': { params: questionSchema, result: inventorySchema.nullable() },
  'images.pack': { params: z.object({ name: z.string(), id: digestSchema }), result: recordSchema },
});
