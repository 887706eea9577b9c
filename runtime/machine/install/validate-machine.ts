/** Decides whether a machine can become a node, and whether it can run containers. Pure. */

import { tunnelPort, usualRanges } from '../../base/cluster-network.ts';
import { minDiskMegabytes, minMemoryMegabytes } from '../../base/container-needs.ts';
import { findOverlap } from '../../cluster/network/choose-ranges.ts';
import type { WantedRanges } from '../../config/ranges-schema.ts';
import type { Listener } from './listeners.ts';
import type { MachineFacts, ProgramName } from './observe-machine.ts';

export interface MachineVerdict {
  /** Why nothing can be installed: what is wrong, and what to do. Empty if the machine can become a node. */
  readonly refusals: readonly string[];
  /** Why the machine cannot run containers, and what to do; null if it can. */
  readonly withoutContainers: string | null;
  /** Advice for a person, in full sentences. */
  readonly hints: readonly string[];
}

export interface MachineOptions {
  /** The TCP ports on which the node will listen. */
  readonly ports: readonly number[];
  /** Default: none. */
  readonly metricsPort?: number;
  /** The ranges that the configuration names. */
  readonly ranges?: WantedRanges | undefined;
  /** Whether the cluster is known to exist. */
  readonly isJoining?: boolean;
  readonly isUpgrade?: boolean;
  /** Whether the configuration allows containers. */
  readonly containers: boolean;
  readonly isWitness?: boolean;
  /** Whether the user has given an archive with the container engine, or has already installed one. */
  readonly hasEngine: boolean;
}

/** The first systemd version that knows all security options of our units. */
const minSystemdVersion = 247;
const architectures = ['x64', 'arm64'];
const neededControllers = ['cpu', 'memory', 'pids'];
const megabyte = 1_000_000;

export function validateMachine(facts: MachineFacts, options: MachineOptions): MachineVerdict {
  const refusals = refuse(facts, options.ports);
  const withoutContainers = whyNoContainers(facts, options);
  const { metricsPort = 0 } = options;
  const hints = facts.listeners.some(({ port }) => port === metricsPort)
    ? [
        `TCP port ${metricsPort} is in use, so Prometheus cannot read this node: stop the program that listens there, or choose another port with --config (api.metricsPort).`,
      ]
    : [];
  if (refusals.length > 0 || withoutContainers !== null) return { refusals, withoutContainers, hints };
  const ofRanges = options.isUpgrade ? { refusals: [], hints: [] } : checkRanges(facts, options);
  return {
    refusals: [...refuseTunnel(facts), ...refuseContainers(facts), ...ofRanges.refusals],
    withoutContainers,
    hints: [...hints, ...ofRanges.hints],
  };
}

function refuseTunnel({ tunnel }: MachineFacts): readonly string[] {
  const otherwise = 'or install without containers (node.containers: off, with --config).';
  if (tunnel.isNameTaken)
    return [
      `The network interface ${tunnel.name} does not belong to this node, which needs its name: rename or delete the interface, ${otherwise}`,
    ];
  if (!tunnel.isPortTaken) return [];
  return [
    `UDP port ${tunnelPort} is in use, probably by a WireGuard VPN, and the node needs it for the network of pods: give the VPN another ListenPort, ${otherwise}`,
  ];
}

function refuse(facts: MachineFacts, ports: readonly number[]): readonly string[] {
  if (facts.isAppliance)
    return ['This machine runs an image of Trivet, so it is a node already: trivet status shows its state.'];
  // Without root, the other facts cannot be read.
  if (!facts.isRoot) return ['Only root can install Trivet: repeat the command with sudo.'];
  const { systemdVersion, architecture, otherKubernetes: other } = facts;
  return [
    ...(architectures.includes(architecture)
      ? []
      : [`Trivet runs on x86_64 and arm64, but this machine has the architecture ${architecture}.`]),
    ...refuseSystemd(systemdVersion),
    ...facts.readOnly.map(
      (directory) =>
        `Trivet must write to ${directory}, but its file system is read-only: make it writable, or mount a writable file system there.`,
    ),
    ...(facts.enforcesDebianPolicy
      ? [
          'SELinux enforces Debian’s policy, under which systemd’s tools cannot start or watch Trivet’s services. Run "setenforce 0" and set SELINUX=permissive in /etc/selinux/config, or use a system image.',
        ]
      : []),
    ...(other === null
      ? []
      : [
          `${other.name} is installed on this machine (${other.evidence}), and two Kubernetes distributions cannot share a machine. Remove it first: ${other.removal}.`,
        ]),
    // Do not report the ports if another Kubernetes distribution was found, because it uses them.
    ...(other === null ? facts.listeners.filter(({ port }) => ports.includes(port)).map(refusePort) : []),
  ];
}

function refuseSystemd(version: number | null): readonly string[] {
  if (version === null)
    return [
      'systemd is not the init system of this machine, but Trivet needs it to start and protect its services. Install Trivet on a machine or virtual machine with systemd.',
    ];
  if (version >= minSystemdVersion) return [];
  return [
    `This machine has systemd ${version}, but Trivet needs version ${minSystemdVersion} or later: update the distribution (Debian 12, Ubuntu 24.04, RHEL 9 or later).`,
  ];
}

function refusePort({ port, program }: Listener): string {
  const who = program === null ? 'Another program' : `The program ${program}`;
  return `${who} listens on TCP port ${port}, which the node needs: stop the program, or choose another port with --config (peers.port, api.port).`;
}

/** Each entry lists alternatives: one of the programs in it is enough. */
const neededPrograms: readonly (readonly ProgramName[])[] = [
  ['containerd'],
  ['containerd-shim-runc-v2'],
  ['crun', 'runc'],
  ['ip'],
  ['nft'],
  ['wg'],
];

function whyNoContainers(
  facts: MachineFacts,
  { containers, hasEngine, isWitness }: MachineOptions,
): string | null {
  if (isWitness) return 'it is a witness (node.witness)';
  if (!containers) return 'they are switched off (node.containers)';
  const memory = Math.floor(facts.memoryBytes / megabyte);
  if (memory < minMemoryMegabytes)
    return `the machine has ${memory} MB of memory, and containers need ${minMemoryMegabytes} MB`;
  const disk = Math.floor(facts.diskBytes / megabyte);
  if (disk < minDiskMegabytes)
    return `the file system of /var/lib has ${disk} MB, and containers need ${minDiskMegabytes} MB`;
  if (facts.controllers === null)
    return 'the machine uses version 1 of control groups: start it with the kernel option systemd.unified_cgroup_hierarchy=1';
  const missing = neededPrograms.filter((names) => names.every((name) => facts.programs[name] === null));
  if (hasEngine || missing.length === 0) return null;
  const names = missing.map((alternatives) => alternatives.join(' or ')).join(', ');
  return `these programs are missing: ${names}. Install them with the distribution's packages (Debian: apt install containerd crun nftables wireguard-tools), or get the engine's archive: run "trivet binary --engine" on the computer with Trivet's builder. Then repeat the command, with --engine FILE for the archive`;
}

function refuseContainers({
  controllers,
  isRaspberryPi,
  hasFirewalld,
  programs,
}: MachineFacts): readonly string[] {
  const missing = neededControllers.filter((name) => !controllers?.includes(name));
  const remedy =
    isRaspberryPi && missing.includes('memory')
      ? 'Add cgroup_enable=memory to the one line of /boot/firmware/cmdline.txt, and restart the machine.'
      : 'Remove cgroup_disable from the kernel’s command line, or use a kernel that has them.';
  return [
    ...(missing.length === 0
      ? []
      : [`Pods need the cgroup controllers ${missing.join(', ')}, which are switched off. ${remedy}`]),
    ...(hasFirewalld && programs.nft === null
      ? [
          'firewalld runs, but the program nft is missing. Trivet must use the same version as firewalld: install the package nftables.',
        ]
      : []),
  ];
}

/** A new cluster avoids the networks of its machines, but the ranges of an existing one never change. */
function checkRanges({ networks }: MachineFacts, { ranges = {}, isJoining }: MachineOptions) {
  const pods = ranges.pods ?? usualRanges.pods;
  const found = findOverlap(pods, [{ name: '', networks }]);
  if (found === null) return { refusals: [], hints: [] };
  const conflict = `This machine uses the network ${found.network}, and would lose it to pods with addresses of ${pods}.`;
  const remedy = 'Give the network other addresses (NetworkManager’s hotspots: ipv4.addresses).';
  if (ranges.pods !== undefined)
    return {
      refusals: [`${conflict} ${remedy} For a new cluster, you can also change cluster.network.pods.`],
      hints: [],
    };
  if (isJoining)
    return {
      refusals: [
        `${conflict} ${remedy} If the cluster has another range for its pods, name it with --config (cluster.network.pods).`,
      ],
      hints: [],
    };
  return {
    refusals: [],
    hints: [
      `${conflict} A new cluster chooses another range. In an existing one, "trivet status" reports a conflict.`,
    ],
  };
}
