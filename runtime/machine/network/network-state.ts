/**
 * The files that `trivet-network.service` keeps and shares with the agent. They have Wi-Fi passwords, so only
 * root can read them.
 */
import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';

export const networkPaths = {
  /** The agent writes it, and `trivet-network.path` then starts the service. */
  request: '/run/trivet/network-request.json',
  state: '/var/lib/trivet-network/state.json',
  /** A `machine.yaml` that has passed its trial, until the boot partition has it. */
  unsaved: '/var/lib/trivet-network/unsaved.yaml',
  /** The Wi-Fi settings from the page, until the agent has passed them on. */
  toPassOn: '/var/lib/trivet-network/pass-on.json',
};
export type NetworkPaths = typeof networkPaths;

const fields = z.record(z.string(), z.unknown());

export const requestSchema = z.object({
  /** The fields of `network.yaml` for this machine. */
  fields,
  /** The Wi-Fi settings that somebody has entered at one of the site's machines since then. */
  passedOn: fields.nullable(),
  /** Servers that a change must not cut off, as HOST:PORT. */
  probes: z.array(z.string()).readonly(),
});
export type NetworkRequest = z.infer<typeof requestSchema>;

const stateSchema = z.object({
  /** The last request that has passed. Only the fields that differ from it are changed. */
  accepted: requestSchema,
  /** A later request. `check-contact` searches the file for this field. */
  waiting: z
    .object({
      request: requestSchema,
      /** The number of trials that have begun, but not ended. */
      tries: z.int(),
      /** Why it went back, in full sentences; null until a trial has ended. */
      failure: z.string().nullable(),
    })
    .nullable(),
  /** Why the last change on the page went back, and when, in milliseconds since 1970. */
  pageFailure: z
    .object({
      text: z.string(),
      at: z.number(),
      /** Set during a trial: the failure counts only after this boot has ended. */
      bootId: z.string().nullable(),
    })
    .nullable(),
});
export type NetworkState = z.infer<typeof stateSchema>;

export const networkStateRecord = defineRecord<NetworkState, NetworkState>({
  title: 'the changes of the network',
  place: { file: '/var/lib/trivet-network/state.json' },
  version: 1,
  schema: stateSchema,
  empty: { accepted: { fields: {}, passedOn: null, probes: [] }, waiting: null, pageFailure: null },
  whenDamaged: 'useEmpty',
});

export const toPassOnRecord = defineRecord({
  title: 'the Wi-Fi settings for the other machines',
  place: { file: '/var/lib/trivet-network/pass-on.json' },
  version: 1,
  schema: fields,
  empty: null,
  whenDamaged: 'useEmpty',
});
