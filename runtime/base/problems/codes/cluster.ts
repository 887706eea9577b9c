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
  MachineHasData: {
    command: 'trivet volumes',
    help: 'A dead machine was replaced, but has the data of a PVC, so it is [not retired](cluster.md#replace-a-machine).',
  },
  NotHighlyAvailable: {
    kind: 'NotHighlyAvailable',
    followsOffline: true,
    command: 'trivet status',
    help: 'The cluster would not survive the loss of a machine. The message says what it lacks.',
  },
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
} as const satisfies Entries;
