/** The codes for problems of addons. */
import type { Entries } from '../entry.ts';

export const addonCodes = {
  AddonPodFailing: {
    isHealth: true,
    delaySeconds: 30,
    help: 'A pod of an addon crashes or cannot start. The message has the cause.',
  },
  AddonPortClosed: {
    isHealth: true,
    command: 'trivet addons',
    help: 'An addon cannot open its port, or an application has taken it. Give one of them another port.',
  },
  AddonMisconfigured: {
    command: 'trivet addons',
    help: 'An addon lacks a setting, a Secret or a program. The message names it.',
  },
  IngressDown: {
    severity: 'critical',
    isHealth: true,
    delaySeconds: 30,
    command: 'trivet addons',
    help: 'HAProxy does not serve the routes on a node. Free ports 80 and 443, or read `trivet logs system`.',
  },
  IngressFull: {
    severity: 'critical',
    isHealth: true,
    command: 'trivet addons',
    help: "HAProxy has reached its limit of connections, so new clients wait. Raise the addon's `maxConnections`.",
  },
  AddressUnusable: {
    command: 'trivet addons',
    help: "A node cannot hold a virtual IP, or another device uses it. Choose a free one in the nodes' network.",
  },
  LocalNameTaken: { help: 'Another device answers for a `.local` name. Rename one of them.' },
  CertificateFault: {
    help: 'A [certificate](certificates.md) cannot be issued, renewed or used. The message has the cause.',
  },
  BackupFailed: {
    followsOffline: true,
    command: 'trivet backups',
    help: 'The bucket cannot be used, the last backup has failed, or none was complete for too long. Correct the cause, then `trivet backups run`.',
  },
  BackupUnverified: {
    command: 'trivet backups',
    help: 'The backups are damaged, or could not be checked. Run `trivet backups check`.',
  },
  MetricsIncomplete: {
    followsOffline: true,
    command: 'trivet addons',
    help: 'A copy of the metrics history does not run, or lacks data. The message has the cause.',
  },
  AlertsNotDelivered: {
    command: 'trivet alerts test',
    help: 'A [receiver](alerts.md#when-a-receiver-fails) does not accept alerts. Check its URL and the uplink.',
  },
  MachineUnwatched: {
    kind: 'MachineUnwatched',
    command: 'trivet status',
    help: 'No node has read the status of a machine for five minutes. Open the port of the API between the machines.',
  },
  Test: { kind: 'Test', help: 'Somebody has run `trivet alerts test`. No action is needed.' },
  ReportNotSent: {
    command: 'trivet addons',
    help: "The site cannot write to the fleet's bucket. Check the uplink and the site's key.",
  },
  OrdersNotRead: {
    command: 'trivet addons',
    help: "The site cannot read or trust the fleet's configuration or requests. The message has the cause.",
  },
  FleetImageLoading: {
    severity: 'info',
    help: "The site is downloading [an image from the fleet's bucket](fleet-applications.md#container-images). Its release waits for it.",
  },
  FleetImageMissing: {
    help: "[An image from the fleet's bucket](fleet-applications.md#container-images) cannot reach all nodes, so its release waits. The message has the remedy.",
  },
  FleetSettingRefused: {
    help: 'The cluster has refused a setting of the fleet. Correct it, and publish again.',
  },
  TwinSite: {
    severity: 'critical',
    help: "Two clusters report with one site's key. Switch one off, or give it a key of its own.",
  },
  RelayUnreachable: {
    delaySeconds: 30,
    command: 'trivet addons',
    help: 'A machine cannot connect to [the relay](remote-access.md). Check its sshd, and the firewall and proxy of the site.',
  },
  RelayUntrusted: {
    command: 'trivet addons',
    help: 'The host key of [the relay](remote-access.md) is not in `hostKeys`. Add it only if the relay has a new key.',
  },
  RelayRefuses: {
    command: 'trivet addons',
    help: "[The relay](remote-access.md) refuses the site's key or listeners. Give it the site's current line.",
  },
  ListShortened: {
    help: 'A page or report shows only a part of a long list. Use kubectl or `trivet status --json`.',
  },
} as const satisfies Entries;
