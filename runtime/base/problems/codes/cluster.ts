/** The codes for problems of the cluster and its members. */
import type { Entries } from '../entry.ts';

export const clusterCodes = {
  NoQuorum: {
    kind: 'NoQuorum',
    severity: 'critical',
    command: 'trivet status',
    help: 'A machine reaches no quorum. Switch the missing voters on, or [recover](backup.md#recovery-without-a-quorum).',
  },
  MachineOffline: {
    kind: 'MachineOffline',
    command: 'trivet status',
    help: 'A member does not answer. Check its power and its cable.',
  },
  NotHighlyAvailable: {
    kind: 'NotHighlyAvailable',
    command: 'trivet status',
    help: 'The cluster would not survive the loss of a machine. The message says what it lacks.',
  },
  UnplannedRestart: {
    kind: 'UnplannedRestart',
    command: 'trivet logs system --previous',
    help: 'A machine started without a shutdown. Check its power supply, and the log of its previous start.',
  },
  StatusWarning: { help: 'A member with a version before 0.4.0 shows a warning. Follow its text.' },
} as const satisfies Entries;
