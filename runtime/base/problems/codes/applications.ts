/** The codes for problems of applications, and of the way to them. */
import type { Entries } from '../entry.ts';

export const applicationCodes = {
  ApplicationDown: {
    kind: 'ApplicationDown',
    severity: 'critical',
    isHealth: true,
    delaySeconds: 120,
    help: 'No pod of a workload is ready. The message has the cause; see [applications](#applications).',
  },
  ApplicationDegraded: {
    kind: 'ApplicationDegraded',
    isHealth: true,
    delaySeconds: 120,
    help: 'Only some pods of a workload are ready. The message has the cause.',
  },
  CronJobFailed: {
    kind: 'CronJobFailed',
    help: 'The last run of a CronJob has failed. Read the log of its Job.',
  },
} as const satisfies Entries;
