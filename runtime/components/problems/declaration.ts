/** Declares the component that keeps the site’s list of problems. */
import type { Declaration } from '../declaration.ts';

export const problems = {
  name: 'problems',
  startsAfterPods: true,
  lease: 'workloads',
  hasMethods: true,
  problems: {
    AddonPodFailing: {
      isHealth: true,
      delaySeconds: 30,
      help: 'A pod of an addon crashes or cannot start. The message has the cause.',
    },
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
      followsOffline: true,
      delaySeconds: 120,
      help: 'Only some pods of a workload are ready. The message has the cause.',
    },
    ApplicationStopped: {
      severity: 'info',
      command: 'trivet ps',
      help: 'Somebody has [stopped the service](services.md#stop-start-and-restart). Start it with `trivet start`.',
    },
    RolloutStuck: {
      kind: 'ApplicationDegraded',
      isHealth: true,
      followsOffline: true,
      delaySeconds: 600,
      help: 'Old pods still serve, because the new ones do not become ready. Correct the cause, or return to the previous template.',
    },
    JobFailed: {
      kind: 'ApplicationDegraded',
      isHealth: true,
      help: 'A Job of the manifests has failed, or the pod of a Job or CronJob cannot run. Read its log, and release a correction.',
    },
    CronJobFailed: {
      kind: 'CronJobFailed',
      help: 'The last run of a CronJob has failed. Read the log of its Job.',
    },
    NoQuorum: {
      kind: 'NoQuorum',
      severity: 'critical',
      command: 'trivet status',
      staff: 'This machine does not reach the others. Check the power and network cables of all.',
      help: 'A machine reaches no quorum. Switch the missing voters on, or [recover](restore.md#recovery-without-a-quorum).',
    },
    MachineOffline: {
      kind: 'MachineOffline',
      command: 'trivet status',
      staff: 'A machine is off. Check the power and the network cable, or call your support.',
      help: 'A member does not answer. Check its power and its cable.',
    },
    MachineMissing: {
      kind: 'NotHighlyAvailable',
      followsOffline: true,
      command: 'trivet status',
      staff: 'This site lacks a machine. Plug a new one in, or call your support.',
      help: 'The cluster is smaller than `cluster.expect`. Add a machine.',
    },
    NotHighlyAvailable: {
      kind: 'NotHighlyAvailable',
      followsOffline: true,
      command: 'trivet status',
      help: 'The cluster would not survive the loss of a machine. The message says what it lacks.',
    },
    BootLoaderNotUpdated: {
      command: 'trivet update status',
      help: 'The boot loader could not be replaced. The old one stays; the message has the cause.',
    },
    SlotsUnreadable: {
      command: 'trivet update status',
      help: 'The state of the slots cannot be read. Check the boot disk.',
    },
    UpdateNotInstalled: {
      command: 'trivet update status',
      help: 'The last update could not be installed on a machine. Correct the cause in the message, and install it again.',
    },
  },
} as const satisfies Declaration;
