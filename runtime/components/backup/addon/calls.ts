/** The calls by which any node passes a command on to the node that leads the backups. */
import * as z from 'zod';
import { CallTable, noParams } from '../../runner/call-table.ts';
import { sentManifestSchema } from '../calls.ts';

export const leaderCalls = new CallTable({
  'backups.leads': { params: noParams, result: z.boolean() },
  'backups.run': { params: noParams, result: z.object({ id: z.string(), manifest: sentManifestSchema }) },
  'backups.check': { params: noParams, result: z.object({}) },
  'backups.takeOver': { params: noParams, result: z.object({}) },
  'backups.delete': { params: z.object({ id: z.string() }), result: z.object({}) },
});
