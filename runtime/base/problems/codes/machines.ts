/** The codes for problems of one machine. */
import type { Entries } from '../entry.ts';

export const machineCodes = {
  UnplannedRestart: {
    kind: 'UnplannedRestart',
    command: 'trivet logs --previous',
    help: 'A machine started without a shutdown. Check its power supply, and the log of its previous start.',
  },
  DevelopmentKeys: {
    command: 'trivet keys create',
    help: 'Everybody has the keys of this image. Build it with [your own keys](keys.md).',
  },
  SettingNotInForce: {
    command: 'trivet config --explain',
    help: 'A setting or a source of settings is not used. Correct it as the message says.',
  },
  OtherSystemFound: {
    help: 'Another disk of the machine has a system too. Remove or erase the one that should not start.',
  },
  BootLoaderNotUpdated: {
    command: 'trivet update status',
    help: 'The boot loader could not be replaced. The old one stays; the message has the cause.',
  },
  SlotsUnreadable: {
    command: 'trivet update status',
    help: 'The state of the slots cannot be read. Check the boot disk.',
  },
  SecondUplinkInUse: {
    help: "A machine reaches the internet through its [second uplink](site-networks.md#a-second-uplink). Repair the site's connection.",
  },
  SecondUplinkDown: {
    delaySeconds: 180,
    command: 'trivet logs system',
    help: 'The [second uplink](site-networks.md#a-second-uplink) could not take over. The message has the cause.',
  },
  DeviceMissing: {
    delaySeconds: 30,
    followsOffline: true,
    command: 'trivet devices',
    help: 'No running machine has a [device](devices.md) that has a name. Plug it in, or correct its definition.',
  },
  DeviceElsewhere: {
    delaySeconds: 60,
    command: 'trivet devices',
    help: 'A pod cannot [follow its device](devices.md#unplugging-and-moving) to another machine. Plug the device back, or move the pod’s volume.',
  },
  DeviceInvalid: {
    help: 'The ConfigMap of a [device](devices.md#without-a-recipe) has a mistake. Correct it as the message says.',
  },
  LogNotForwarded: {
    help: 'The log or the audit log does not reach its syslog server. Check the address and the certificates.',
  },
  AuditLogIncomplete: {
    help: 'Events could not be written to the audit log, or requests without a credential have used up their share of it. Check the disk, or the client that the message names.',
  },
  OidcProviderFailed: {
    help: 'A node cannot get the keys of an [OpenID Connect provider](teams.md#openid-connect). Check `issuer` and `ca` in `api.oidc`, and the uplink.',
  },
  MetricsPortClosed: {
    help: 'Nobody can read the metrics of a node. Free its port, or change `api.metricsPort`.',
  },
  NoNodeForContainers: {
    help: 'All machines are [too small](requirements.md#a-machine) for containers. Give one more memory or disk.',
  },
  NodeNotReady: {
    command: 'trivet logs containerd',
    help: 'A node that ran pods can no longer run them. The message has the cause.',
  },
  EngineFault: {
    command: 'trivet logs containerd',
    help: 'The container engine fails, or was repaired recently. If this repeats, check the disk.',
  },
  DiskFull: {
    command: 'trivet volumes',
    help: 'The data partition is nearly full. The message says what fills it; see [shortages](nodes.md#shortages).',
  },
  ExtraDiskFault: {
    command: 'trivet volumes',
    help: 'An additional disk is missing, full, locked or unused, or quotas are missing. Follow the message.',
  },
  ConntrackTableFilling: {
    help: 'The kernel is near its limit of [tracked connections](nodes.md#tracked-connections), where it drops new ones.',
  },
  PodNetworkBlocked: {
    severity: 'critical',
    delaySeconds: 30,
    followsOffline: true,
    help: 'Pods cannot reach DNS, each other or another node. The message names the cause, usually [a firewall](linux-hosts.md#firewalls).',
  },
  ServiceRulesRefused: {
    severity: 'critical',
    delaySeconds: 60,
    help: 'The kernel or `nft` refuses the rules for Services. See [what a host needs](linux-hosts.md#what-a-host-needs).',
  },
  ForwardingRulesRefused: {
    severity: 'critical',
    delaySeconds: 30,
    help: 'The kernel or `nft` refuses the rules for [forwarded packets](firewall.md). After a boot, pods have no network until it accepts them.',
  },
  FirewallNotUpdated: {
    command: 'trivet firewall',
    help: "Trivet could not change [its entries in the host's firewall](linux-hosts.md#firewalls). The message has the cause.",
  },
  PodStuck: { help: 'A node keeps failing to start or stop a pod. `kubectl describe pod` has the events.' },
  CsiFailing: {
    help: "A node cannot report a CSI driver, or renew, grow or release its volume. See the log of the driver's pod.",
  },
  PodsAwaitQuorum: { help: 'Pods wait, because they may run elsewhere. Bring the quorum back.' },
  LocalCopyFault: {
    help: 'A node works from its local copy, lacks one, or cannot write it. Bring the quorum back, or free space.',
  },
  PodsNotIsolated: {
    help: 'NetworkPolicies or blocked destinations are not in force on a node. Follow the message.',
  },
  ComponentFailing: {
    severity: 'critical',
    isHealth: true,
    command: 'trivet logs',
    help: 'An addon or another part of the agent has just crashed, and is restarted. Report it with a support bundle.',
  },
  ComponentRestarted: {
    command: 'trivet logs',
    help: 'Such a part crashed in the last ten minutes, and runs again. If this repeats, report it.',
  },
} as const satisfies Entries;
