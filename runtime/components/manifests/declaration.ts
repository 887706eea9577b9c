/** Declares the component that applies the application’s manifests, and tries each release. */
import type { Declaration } from '../declaration.ts';

export const manifests = {
  name: 'manifests',
  lease: 'workloads',
  hasMethods: true,
  problems: {
    ManifestNotApplied: {
      isHealth: true,
      delaySeconds: 10,
      staff: 'A part of the application could not be installed. Call your support.',
      help: 'The API has refused an object of the manifests. Correct the field that the message names.',
    },
    SourceNotFetched: {
      help: 'A source of manifests cannot be fetched, verified or parsed. Its last manifests stay in force.',
    },
    CheckFailed: {
      severity: 'critical',
      isHealth: true,
      delaySeconds: 120,
      help: 'A page that the release [checks](releases.md#checks-of-your-own) does not give the expected answer.',
    },
    ReleaseUndone: {
      command: 'trivet update status',
      help: 'A release has failed its [trial](releases.md), and the site runs the previous one. Publish a repaired release.',
    },
    RollbackIncomplete: {
      severity: 'critical',
      command: 'trivet update status',
      help: 'The previous manifests are back, but something that worked before the release does not. The message names it.',
    },
    ReleasePostponed: {
      command: 'trivet update status',
      help: 'A release has failed for a reason that may lie elsewhere. The site [tries it again](releases.md#postponed-releases).',
    },
    ReleaseStopped: {
      severity: 'critical',
      command: 'trivet update status',
      help: 'A release has failed, and [must not be rolled back](releases.md#jobs-hooks-and-data) without consent. Publish a repaired release, or roll back with `--force`.',
    },
    ClaimDropped: {
      severity: 'info',
      help: 'A release no longer uses a PVC with data. [Keep it or delete it](volumes.md#pvcs-that-a-release-drops).',
    },
    ReleaseScheduled: {
      severity: 'info',
      help: 'A release [waits for the next window](releases.md#opening-hours). `trivet update now` applies it at once.',
    },
    ReleaseOverdue: {
      help: 'The site was off in all [windows](releases.md#opening-hours) of a week. Change them, or run `trivet update now`.',
    },
    ReleaseWaiting: {
      command: 'trivet update status',
      help: 'A release waits for a backup, a snapshot, an image, a Job or a locked disk. The message names it.',
    },
  },
} as const satisfies Declaration;
