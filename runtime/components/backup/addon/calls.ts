/** The calls by which any node passes a command on to the node that leads the backups. */
import * as z from 'zod';
import { CallTable } from '../../runner/call-table.ts';
import { sentManifestSchema } from '../calls.ts';

export const leaderCalls = new CallTable({
  'backups.leads': { result: z.boolean() },
  'backups.run': { result: z.object({ id: z.string(), manifest: sentManifestSchema }) },
  'backups.check': { result: z.object({}) },
  'backups.takeOver': { result: z.object({}) },
  'backups.delete': { params: z.object({ id: z.string() }), result: z.object({}) },
});
