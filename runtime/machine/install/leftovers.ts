/**
 * Cleans up the kernel state that remains after a node's services have stopped: processes of pods, mounts,
 * control groups, links, addresses, routes, firewall tables and changed settings. Finds all of them by names
 * and paths that only Trivet uses.
 */
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { ipv6Ranges, podLinkPattern, probeLinks, relayRouting } from '../../base/cluster-network.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import { namesIn } from '../../base/files/optional-files.ts';
import type { Machine } from './machine.ts';
import { observeTunnel } from './observe-tunnel.ts';
import { deleteOwnTables } from './own-tables.ts';
import { engineUnit } from './own-units.ts';
import { installPaths } from './paths.ts';
import type { InstallationRecord } from './record.ts';

const groups = '/sys/fs/cgroup';
/** The control groups of the pods and of containerd's shims. Shims continue to run when containerd stops. */
const ownGroups = [`${groups}/kubepods`, `${groups}/system.slice/${engineUnit}`];
/** The address of the cluster's DNS server on every node. */
const dnsAddress = '169.254.0.53';
/**
 * How many times a group's processes are listed and killed. Once is not enough, because a process can start
 * new processes before it ends.
 */
const rounds = 20;
const pauseMilliseconds = 100;

/**
 * Removes the leftovers, and returns the problems as sentences. A node without containers leaves only tables.
 */
export function removeLeftovers(machine: Machine, record: InstallationRecord): readonly string[] {
  deleteOwnTables(machine);
  if (!record.units.includes(engineUnit)) return [];
  const problems = ownGroups.flatMap((group) => endProcesses(machine, group));
  removeNetworkNamespaces(machine);
  removeShimSockets(machine);
  // These options keep umount from opening the path, whose server may not answer.
  for (const place of ownMounts(machine))
    machine.run('umount', ['--lazy', '--no-canonicalize', '--internal-only', place]);
  for (const group of ownGroups) removeGroup(machine.at(group));
  removeNetwork(machine);
  for (const [name, value] of Object.entries(record.kernelSettings))
    if (!(needsForwarding(machine) && /forward|accept_ra/.test(name)))
      writeSetting(machine.at(`/proc/sys/${name}`), value);
  return problems;
}

/** Other container engines and hypervisors may have come after Trivet. Their networks use bridges. */
function needsForwarding(machine: Machine): boolean {
  return globSync('*/bridge', { cwd: machine.at('/sys/class/net') }).length > 0;
}

function endProcesses(machine: Machine, group: string): readonly string[] {
  for (let round = 0; round < rounds; round += 1) {
    const processes = processesIn(machine.at(group));
    if (processes.length === 0) return [];
    machine.run('kill', ['-KILL', ...processes]);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMilliseconds);
  }
  return [`Some processes in ${group} do not end. Restart the machine, and repeat the command.`];
}

function processesIn(group: string): readonly string[] {
  if (!existsSync(group)) return [];
  const inside = readdirSync(group, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const own = readFileSync(path.join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean);
  return [...own, ...inside.flatMap(({ name }) => processesIn(path.join(group, name)))];
}

function removeGroup(group: string): void {
  if (!existsSync(group)) return;
  for (const entry of readdirSync(group, { withFileTypes: true }))
    if (entry.isDirectory()) removeGroup(path.join(group, entry.name));
  try {
    rmdirSync(group);
  } catch {
    // A process that is ending still uses the group. An empty group does no harm.
  }
}

/**
 * Removes the pods' network namespaces, and containerd's files about them. Other container engines have files
 * in the same directory. Each file name begins with the name of the network.
 */
function removeNetworkNamespaces(machine: Machine): void {
  const directory = '/var/lib/cni/results';
  const names = namesIn(machine.at(directory));
  for (const name of names) {
    const [, container] = /^trivet-(.*)-eth0$/.exec(name) ?? [];
    if (container === undefined) continue;
    const note = readFileSync(machine.at(`${directory}/${name}`), 'utf8');
    const [, namespace] = /"sandbox":"(\/var\/run\/netns\/cni-[\w-]+)"/.exec(note) ?? [];
    if (namespace !== undefined) {
      machine.run('umount', ['--lazy', namespace]);
      rmSync(machine.at(namespace), { force: true });
    }
    for (const file of [name, `cni-loopback-${container}-lo`])
      rmSync(machine.at(`${directory}/${file}`), { force: true });
  }
  for (const empty of [directory, path.dirname(directory), '/var/run/netns'])
    removeIfEmpty(machine.at(empty));
}

/**
 * Deletes the sockets that no shim uses any more. All container engines share this directory, so running
 * shims of another engine may have sockets in it.
 */
function removeShimSockets(machine: Machine): void {
  const directory = '/run/containerd/s';
  if (!existsSync(machine.at(directory))) return;
  const open = readFileSync(machine.at('/proc/net/unix'), 'utf8');
  for (const name of readdirSync(machine.at(directory)))
    if (!open.includes(`${directory}/${name}`)) rmSync(machine.at(`${directory}/${name}`));
  for (const empty of [directory, path.dirname(directory)]) removeIfEmpty(machine.at(empty));
}

function removeIfEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch {
    // Another program uses the directory.
  }
}

/** Returns the places at which the administrator mounts disks. */
function configuredMounts(machine: Machine): readonly string[] {
  const read = (file: string): string => readTextIfPresent(file) ?? '';
  const units = globSync(machine.at(`${installPaths.units}/*.mount`)).map(read);
  return [
    ...read(machine.at('/etc/fstab')).matchAll(/^\s*[^#\s]\S*\s+(\S+)/gm),
    ...units.join('\n').matchAll(/^Where=(.*\S)/gm),
  ].flatMap(([, place = '']) =>
    // Looking at other places could hang on a server that does not answer.
    place.includes('trivet') && existsSync(machine.at(place)) ? realPathOf(machine, place) : [],
  );
}

/** The kernel lists real paths, and /var/lib may be a link to a larger disk. */
function realPathOf(machine: Machine, place: string): string {
  return `/${path.relative(realpathSync(machine.at('/')), realpathSync(machine.at(place)))}`;
}

/** Returns the mount points below the node's directories, the innermost first. */
export function ownMounts(machine: Machine, withConfigured = false): readonly string[] {
  const configured = withConfigured ? [] : configuredMounts(machine);
  const directories = [installPaths.runtime, installPaths.data]
    .filter((one) => existsSync(machine.at(one)))
    .map((one) => realPathOf(machine, one));
  const lines = readFileSync(machine.at('/proc/self/mountinfo'), 'utf8').split('\n');
  const points = lines.map((line) => (line.split(' ')[4] ?? '').replaceAll('\\040', ' '));
  return points
    .filter((point) => !configured.includes(point) && directories.some((top) => point.startsWith(`${top}/`)))
    .reverse();
}

function removeNetwork(machine: Machine): void {
  const links = machine.run('ip', ['-oneline', 'link', 'show']).output;
  const names = [...links.matchAll(/^\d+: ([^:@]+)/gm)].map(([, name = '']) => name);
  const ofPods = names.filter((link) => podLinkPattern.test(link) || link === probeLinks.node);
  for (const name of [...observeTunnel(machine).own, ...ofPods]) machine.run('ip', ['link', 'delete', name]);
  for (const family of ['-4', '-6'])
    machine.run('ip', [family, 'rule', 'delete', 'table', `${relayRouting}`]);
  // The kernel removes the IPv4 routes to Services together with the node's address.
  machine.run('ip', ['address', 'delete', `${dnsAddress}/32`, 'dev', 'lo']);
  for (const { pods, node } of readRanges(machine)) {
    const isIPv6 = node.includes(':');
    machine.run('ip', [isIPv6 ? '-6' : '-4', 'route', 'delete', 'unreachable', pods]);
    for (const route of isIPv6 ? [[ipv6Ranges.services], ['local', ipv6Ranges.gatewayAliases]] : [])
      machine.run('ip', ['-6', 'route', 'delete', ...route, 'dev', 'lo']);
    // The range begins with the source address of the ingress.
    for (const address of [pods.split('/')[0], node])
      machine.run('ip', ['address', 'delete', `${address}/${isIPv6 ? 128 : 32}`, 'dev', 'lo']);
  }
}

interface Range {
  /** The addresses of this node's pods. */
  readonly pods: string;
  /** The node's address as its pods see it. */
  readonly node: string;
}

/** Reads the ranges that the agent has written for the network plugin. Empty without a pod network. */
function readRanges(machine: Machine): readonly Range[] {
  try {
    const text = readFileSync(machine.at(`${installPaths.runtime}/cni/10-trivet.conflist`), 'utf8');
    return (JSON.parse(text) as { plugins: { ranges?: Range[] }[] }).plugins.flatMap(
      ({ ranges }) => ranges ?? [],
    );
  } catch {
    return [];
  }
}

function writeSetting(file: string, value: string): void {
  try {
    writeFileSync(file, value);
  } catch {
    // The setting belongs to a kernel module that is not loaded any more.
  }
}
