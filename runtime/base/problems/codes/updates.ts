/** The codes for problems of updates of the system. */
import type { Entries } from '../entry.ts';

export const updateCodes = {
  UpdateNotInstalled: {
    command: 'trivet update status',
    help: 'The last update could not be installed on a machine. Correct the cause in the message, and install it again.',
  },
} as const satisfies Entries;
