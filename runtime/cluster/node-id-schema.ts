/** The ID of a node, in records and in messages. */
import * as z from 'zod';
import type { NodeId } from '../raft/types.ts';

export const nodeIdSchema = z
  .string()
  .regex(/^[0-9a-f]{16}$/)
  .transform((id) => id as NodeId);
