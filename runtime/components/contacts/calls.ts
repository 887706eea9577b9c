/** The requests by which a release's trial learns with whom a pod has talked. */
import * as z from 'zod';
import { CallTable, noResult } from '../runner/call-table.ts';

const contactsSchema = z.object({
  /** Whether it has accepted a connection. Probes and its own containers do not count. */
  wasCalled: z.boolean(),
  /** The addresses that have answered it, behind any Service. The cluster's DNS does not count. */
  called: z.array(z.string()).readonly(),
});
export type Contacts = z.infer<typeof contactsSchema>;

/** A node stops recording this long after the last request. */
export const recordingMilliseconds = 600_000;

export const contactCalls = new CallTable({
  'contacts.record': { result: noResult },
  'contacts.read': {
    params: z.object({
      uid: z.string(),
      startTime: z.string(),
      addresses: z.array(z.string()),
      isProbed: z.boolean(),
    }),
    /** Null unless the node has recorded the pod's whole life. */
    result: contactsSchema.nullable(),
  },
});
