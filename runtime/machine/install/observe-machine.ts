/** Reads the facts from which `validate-machine.ts` decides whether a machine can become a node. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statfsSync } from 'node:fs';
import path from 'node:path';
import type { Machine } from './machine.ts';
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
  readonly firewall: 'firewalld' | 'ufw' | null;
  /** The paths of the distribution's programs that containers need, by name. Null for a missing program. */
  readonly programs: Readonly<Record<ProgramName, string | null>>;
  readonly hasUnifiedGroups: boolean;
}

export interface Listener {
  readonly port: number;
  /** The path of the program; null if it cannot be read. */
  readonly program: string | null;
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

const programDirectories = ['/usr/bin', '/usr/sbin', '/bin', '/sbin', '/usr/local/bin', '/usr/local/sbin'];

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
    firewall: findFirewall(machine),
    programs: Object.fromEntries(
      programNames.map((name) => [name, findProgram(machine, name)]),
    ) as MachineFacts['programs'],
    hasUnifiedGroups: existsSync(machine.at('/sys/fs/cgroup/cgroup.controllers')),
  };
}

function readSystemdVersion(machine: Machine): number | null {
  // systemd creates this directory if it is the first process of the machine.
  if (!existsSync(machine.at('/run/systemd/system'))) return null;
  const [, version] = /^systemd (\d+)/.exec(machine.run('systemctl', ['--version']).output) ?? [];
  return version === undefined ? null : Number(version);
}

function findProgram(machine: Machine, name: string): string | null {
  const found = programDirectories.find((directory) => existsSync(machine.at(path.join(directory, name))));
  return found === undefined ? null : path.join(found, name);
}

function measureDisk(machine: Machine): number {
  const { blocks, bsize } = statfsSync(machine.at('/var/lib'));
  return blocks * bsize;
}

function findFirewall(machine: Machine): MachineFacts['firewall'] {
  if (machine.run('systemctl', ['is-active', '--quiet', 'firewalld.service']).status === 0)
    return 'firewalld';
  return /^ENABLED=yes$/m.test(readOrEmpty(machine.at('/etc/ufw/ufw.conf'))) ? 'ufw' : null;
}

/** The state of a listening socket in `/proc/net/tcp`. */
const listening = '0A';

function findListeners(machine: Machine): readonly Listener[] {
  const sockets = ['tcp', 'tcp6'].flatMap((table) => {
    const lines = readOrEmpty(machine.at(`/proc/net/${table}`))
      .split('\n')
      .slice(1);
    return lines.map((line) => line.trim().split(/\s+/)).filter((words) => words[3] === listening);
  });
  const ports = new Map(
    sockets.map((words) => [Number.parseInt(words[1]?.split(':')[1] ?? '', 16), words[9] ?? '']),
  );
  const programs = findPrograms(machine, new Set(ports.values()));
  return [...ports]
    .map(([port, inode]) => ({ port, program: programs.get(inode) ?? null }))
    .filter(({ program }) => !program?.startsWith(installPaths.program));
}

/** Returns the paths of the programs that have these sockets open, by the sockets' inode numbers. */
function findPrograms(machine: Machine, inodes: ReadonlySet<string>): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const process of list(machine.at('/proc')).filter((name) => /^\d+$/.test(name))) {
    const directory = machine.at(`/proc/${process}/fd`);
    for (const descriptor of list(directory)) {
      const [, inode = ''] = /^socket:\[(\d+)\]$/.exec(readLink(path.join(directory, descriptor))) ?? [];
      if (inodes.has(inode)) found.set(inode, readLink(machine.at(`/proc/${process}/exe`)));
    }
  }
  return found;
}

function list(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** Returns '' if the link does not exist any more: a process can end or close a file at any time. */
function readLink(file: string): string {
  try {
    return readlinkSync(file);
  } catch {
    return '';
  }
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
