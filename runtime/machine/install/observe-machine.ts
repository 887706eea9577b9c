/** Reads the facts from which `validate-machine.ts` decides whether a machine can become a node. */
import { accessSync, constants, existsSync, statfsSync } from 'node:fs';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { isFirewalldActive } from './firewall/firewalld.ts';
import { findListeners, type Listener } from './listeners.ts';
import { findProgram, type Machine, nearestDirectory } from './machine.ts';
import { observeTunnel, type TunnelFacts } from './observe-tunnel.ts';
import { findKubernetes, type OtherKubernetes } from './other-kubernetes.ts';
import { installPaths } from './paths.ts';

export interface MachineFacts {
  readonly isRoot: boolean;
  readonly architecture: string;
  /** Null if systemd is not the init system of this machine. */
  readonly systemdVersion: number | null;
  readonly isAppliance: boolean;
  readonly otherKubernetes: OtherKubernetes | null;
  /** The TCP ports on which programs listen, except for Trivet's own. */
  readonly listeners: readonly Listener[];
  readonly tunnel: TunnelFacts;
  readonly memoryBytes: number;
  /** The size of the file system for `/var/lib/trivet`. */
  readonly diskBytes: number;
  /** The directories of an installation that are on a read-only file system. */
  readonly readOnly: readonly string[];
  readonly hasFirewalld: boolean;
  /** Whether SELinux enforces the policy of Debian and Ubuntu. */
  readonly enforcesDebianPolicy: boolean;
  readonly isRaspberryPi: boolean;
  /** The IPv4 ranges that the machine reaches without its default route. */
  readonly networks: readonly string[];
  /** The paths of the distribution's programs that containers need, by name. Null for a missing program. */
  readonly programs: Readonly<Record<ProgramName, string | null>>;
  /** The controllers of cgroups v2; null if the machine uses version 1. */
  readonly controllers: readonly string[] | null;
}

export const programNames = [
  'containerd',
  'containerd-shim-runc-v2',
  'crun',
  'runc',
  'ip',
  'nft',
  'wg',
] as const;
export type ProgramName = (typeof programNames)[number];

const writtenDirectories = [
  '/usr/local',
  installPaths.configDirectory,
  installPaths.units,
  installPaths.data,
];

export function observeMachine(machine: Machine): MachineFacts {
  const { isRoot, architecture, memoryBytes } = machine;
  return {
    isRoot,
    architecture,
    memoryBytes,
    systemdVersion: readSystemdVersion(machine),
    isAppliance: existsSync(machine.at(installPaths.imageFacts)),
    otherKubernetes: findKubernetes(machine),
    listeners: findListeners(machine),
    tunnel: observeTunnel(machine),
    diskBytes: measureDisk(machine),
    readOnly: writtenDirectories.filter((directory) => isReadOnly(machine, directory)),
    hasFirewalld: isFirewalldActive(machine),
    enforcesDebianPolicy:
      readTextIfPresent(machine.at('/sys/fs/selinux/enforce')) === '1' &&
      /^SELINUXTYPE=default/m.test(readTextIfPresent(machine.at('/etc/selinux/config')) ?? ''),
    isRaspberryPi:
      readTextIfPresent(machine.at('/proc/device-tree/model'))?.startsWith('Raspberry Pi') ?? false,
    networks: machine.networks(),
    programs: Object.fromEntries(
      programNames.map((name) => [name, findProgram(machine, name)]),
    ) as MachineFacts['programs'],
    controllers: readTextIfPresent(machine.at('/sys/fs/cgroup/cgroup.controllers'))?.split(/\s+/) ?? null,
  };
}

function readSystemdVersion(machine: Machine): number | null {
  // systemd creates this directory if it is the first process of the machine.
  if (!existsSync(machine.at('/run/systemd/system'))) return null;
  const [, version] = /^systemd (\d+)/.exec(machine.run('systemctl', ['--version']).output) ?? [];
  return version === undefined ? null : Number(version);
}

function isReadOnly(machine: Machine, directory: string): boolean {
  try {
    accessSync(machine.at(nearestDirectory(machine, directory)), constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EROFS';
  }
}

function measureDisk(machine: Machine): number {
  const { blocks, bsize } = statfsSync(machine.at('/var/lib'));
  return blocks * bsize;
}
