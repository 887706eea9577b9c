/** The call by which the leader tells the others that it has polled the bucket. */
import * as z from 'zod';
import { CallTable } from '../../runner/call-table.ts';
import { requestSchema } from '../format/orders.ts';

export const noticeSchema = z.object({
  request: requestSchema.pick({ number: true, id: true, clusterId: true, machineId: true }).nullable(),
});
export type Notice = z.infer<typeof noticeSchema>;

export const pollCalls = new CallTable({ 'fleet.polled': { params: noticeSchema, result: z.number() } });
