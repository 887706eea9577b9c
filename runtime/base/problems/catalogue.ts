/**
 * All codes of problems: those that the components declare, and the shared ones. After a change, run
 * `node image/dev/references.ts`. Alert routes use the codes, so never rename one.
 */

import { declarations, type ProblemCodeOfComponent } from '../../components/list.ts';
import type { Entries, Entry } from './entry.ts';

const sharedCodes = {
  MemberUnfit: {
    command: 'trivet check-hardware',
    help: "The datastore's disk is full, slow or silent, or the agent is ending with an error. Free space, or check the disk.",
  },
  MemberOutdated: {
    followsOffline: true,
    help: "A member's version lacks something that the cluster uses. Update that machine.",
  },
  MemberLeaving: {
    followsOffline: true,
    help: 'A removed member still hands over its seat. Keep the other machines running.',
  },
  WitnessMisplaced: {
    help: 'The site has too many [witnesses](witness.md), or one that cannot vote. Follow the message.',
  },
  MemberCopied: { help: 'Two machines have one identity, because a disk was copied. Reset one of them.' },
  ApprovalNeeded: { command: 'trivet nodes', help: 'A machine wants to join. Approve or refuse it.' },
  ConnectionRefused: {
    help: 'Somebody has offered a wrong secret or an unknown key. If the machine is yours, correct its configuration.',
  },
  SecondCluster: { help: 'Another cluster has the same name and secret. Rename or reset one.' },
  DiscoveryFailing: {
    help: 'A member without a leader cannot search for the others. Check its network and `discovery.addresses`.',
  },
  DutyFailing: {
    followsOffline: true,
    command: 'trivet logs',
    help: 'The leader cannot finish a duty, such as a change of roles. If it lasts, report it with a support bundle.',
  },
  RangesConflict: {
    help: "The ranges for pods or Services are missing, or do not fit the site's network. Follow the message.",
  },
  KubernetesReleaseWaits: {
    help: 'The cluster does not serve the wanted version of Kubernetes. The message says what to change.',
  },
  WrongClock: {
    command: 'trivet check-hardware',
    help: "A clock differs from those of the other members, or from the fleet's bucket. Check the time servers.",
  },
  AuthorityExpires: {
    command: 'trivet ca status',
    help: "The cluster's CA [expires in 2055](lifetimes.md#replace-a-ca). Replace it, or correct the clocks.",
  },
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
  SetUpPageOpen: {
    help: 'A machine has no contact with its network, and offers [the set-up page](changing-networks.md#with-a-phone). Check the cable and the router, or enter the new network there.',
    staff:
      'This machine has no network. Check the cable and the router. To enter a new network, join the Wi-Fi network on the machine’s label with a phone, and open http://192.168.77.1.',
  },
  SecondUplinkInUse: {
    help: "A machine reaches the internet through its [second uplink](site-networks.md#a-second-uplink). Repair the site's connection.",
  },
  SecondUplinkDown: {
    delaySeconds: 180,
    command: 'trivet logs system',
    help: 'The [second uplink](site-networks.md#a-second-uplink) could not take over. The message has the cause.',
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
    staff: 'The disk of this machine is nearly full. Call your support.',
    help: 'The data partition is nearly full. The message says what fills it; see [shortages](nodes.md#shortages).',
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
  ServiceAddressTaken: {
    help: 'A Service names a port of an address that [another one owns](addresses.md#one-owner-for-each-address). Change the address or the port.',
  },
  HostPortTaken: {
    help: 'A Service of another namespace [owns the host port](addresses.md#one-owner-for-each-address) of a pod. Change one of the ports.',
  },
  DataOutsideVolumes: {
    severity: 'info',
    help: 'A Compose service writes files that its next version will not find. [Mount a volume](compose.md#volumes) if they must last.',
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
  ListShortened: {
    help: 'A page or report shows only a part of a long list. Use kubectl or `trivet status --json`.',
  },
} satisfies Entries;

export type ProblemCode = keyof typeof sharedCodes | ProblemCodeOfComponent;

export const catalogue: Entries = Object.assign(
  {},
  sharedCodes,
  ...declarations.map(({ problems }) => problems),
);

/** The code of a later version gets the defaults. */
export function entryOf(code: string): Entry {
  return catalogue[code] ?? { help: '' };
}
