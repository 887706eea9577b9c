/** The codes for problems of addons. */
import type { Entries } from '../entry.ts';

export const addonCodes = {
  MachineUnwatched: {
    kind: 'MachineUnwatched',
    command: 'trivet status',
    help: 'No node has read the status of a machine for five minutes. Open the port of the API between the machines.',
  },
  Test: { kind: 'Test', help: 'Somebody has run `trivet alerts test`. No action is needed.' },
} as const satisfies Entries;
