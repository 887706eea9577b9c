/** Writes the files of an installation, and starts its units. A repeated run upgrades the installation. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import path from 'node:path';
import { isClusterLink } from '../../base/cluster-network.ts';
import { writeFileDurably } from '../../base/files/durable.ts';
import { readTunnelName, saveTunnelName } from '../../base/files/tunnel-files.ts';
import { unpackEngine } from './engine.ts';
import type { FirewallMode } from './firewall/entries.ts';
import { type Machine, requireSuccess } from './machine.ts';
import { observeTunnel } from './observe-tunnel.ts';
import type { OwnUnit } from './own-units.ts';
import { libraryNames } from './package/layout.ts';
import { installPaths } from './paths.ts';
import type { InstallationPlan, PlannedFile, PlannedLink } from './plan-files.ts';
import { type InstallationRecord, readRecordOrNull, writeRecord } from './record.ts';

export interface Installation {
  readonly plan: InstallationPlan;
  /** The running executable, which is copied. Null for a package. */
  readonly executable: string | null;
  readonly version: string;
  /** A checked archive with the container engine. Null leaves the engine as it is. */
  readonly engineArchive: string | null;
  /** Default: that of the existing installation. */
  readonly firewall?: FirewallMode | undefined;
}

/** Returns the paths that were changed. */
export function writeInstallation(machine: Machine, installation: Installation): readonly string[] {
  const { plan, executable, version, engineArchive } = installation;
  const before = readRecordOrNull(machine);
  const foreign = plan.links.filter((link) => link.isOptional && isTaken(machine, link));
  const links = plan.links.filter((link) => !foreign.includes(link));
  // A path below a link would lead into the files of a package.
  const ownBefore = (before?.files ?? []).filter(
    (file) =>
      !foreign.some((link) => link.path === file) && !links.some((link) => file.startsWith(`${link.path}/`)),
  );
  const files = [...plan.files, ...links].map((file) => file.path);
  const hasEngine = engineArchive !== null || existsSync(machine.at(installPaths.engine));
  const all = [
    installPaths.program,
    installPaths.config,
    ...files,
    ...(hasEngine ? [installPaths.engine] : []),
    ...(executable === null ? packageFiles : []),
  ];
  const record: InstallationRecord = {
    ...nextRecord(machine, before, all, installation.firewall),
    version,
    units: plan.units.map((unit) => unit.name),
    kernelSettings: { ...readKernelSettings(machine, plan), ...before?.kernelSettings },
  };
  makeDirectory(machine, installPaths.library);
  writeRecord(machine, { ...record, files: unique([...record.files, ...ownBefore]) });
  if (engineArchive !== null) unpackEngine(machine, engineArchive);
  if (executable !== null) keepTunnelName(machine);
  const changed = [
    ...(engineArchive === null ? [] : [installPaths.engine]),
    ...(executable !== null && copyProgram(machine, executable) ? [installPaths.program] : []),
    ...plan.files.filter((file) => writeFile(machine, file)).map((file) => file.path),
    ...links.filter((link) => writeLink(machine, link)).map((link) => link.path),
  ];
  allowPrograms(machine);
  if (changed.includes(installPaths.networkManager)) machine.run('nmcli', ['general', 'reload', 'conf']);
  const outdatedUnits = (before?.units ?? []).filter((unit) => !record.units.includes(unit));
  for (const unit of outdatedUnits) machine.run('systemctl', ['disable', '--now', '--no-block', unit]);
  const outdated = ownBefore.filter((file) => !record.files.includes(file));
  for (const file of outdated) rmSync(machine.at(file), { recursive: true, force: true });
  writeRecord(machine, record);
  return [...changed, ...outdated];
}

const packageFiles = Object.values(libraryNames).map((name) => `${installPaths.library}/${name}`);

/**
 * Writes the parts of a package's installation that belong to no version. `activate` writes the others.
 * @returns whether the configuration has changed
 */
export function writePackageChoices(
  machine: Machine,
  choices: NonNullable<InstallationRecord['package']>,
  { config, firewall }: { readonly config: string | null; readonly firewall: FirewallMode | undefined },
): boolean {
  const before = readRecordOrNull(machine);
  const files = [...(before?.files ?? []), installPaths.config, ...packageFiles];
  const record = nextRecord(machine, before, files, firewall);
  makeDirectory(machine, installPaths.library);
  writeRecord(machine, { ...record, package: { ...before?.package, ...choices } });
  keepTunnelName(machine);
  return config !== null && writeFile(machine, { path: installPaths.config, content: config, mode: 0o600 });
}

function nextRecord(
  machine: Machine,
  before: InstallationRecord | null,
  files: readonly string[],
  firewall: FirewallMode | undefined,
): InstallationRecord {
  return {
    ...(before ?? { format: 1, version: '', units: [], kernelSettings: {} }),
    files: unique(files),
    directories: unique([
      ...(before?.directories ?? []),
      ...missingDirectories(machine, [installPaths.record, ...files]),
    ]),
    // With a record that names no mode, the user has opened the ports by hand, perhaps only for some clients.
    firewall: firewall ?? (before === null ? 'all' : (before.firewall ?? 'pods')),
  };
}

function keepTunnelName(machine: Machine): void {
  const [data, tunnel] = [machine.at(installPaths.data), observeTunnel(machine).name];
  if (tunnel !== readTunnelName(data)) saveTunnelName(data, tunnel);
}

/** Whether something other than this link is at the link's path. */
export function isTaken(machine: Machine, link: PlannedLink): boolean {
  const place = machine.at(link.path);
  const found = lstatSync(place, { throwIfNoEntry: false });
  return found !== undefined && !(found.isSymbolicLink() && readlinkSync(place) === link.target);
}

/**
 * Gives the programs the label `bin_t`. With SELinux (Fedora, RHEL), systemd starts only programs with this
 * label.
 */
function allowPrograms(machine: Machine): void {
  if (!existsSync(machine.at('/sys/fs/selinux/enforce'))) return;
  const programs = readdirSync(machine.at(installPaths.library))
    .filter((name) => name !== libraryNames.slots && name !== libraryNames.store)
    .map((name) => `${installPaths.library}/${name}`);
  machine.run('chcon', ['--recursive', '--no-dereference', '--type=bin_t', ...programs]);
}

/**
 * Enables and starts the units. Restarts the agent if something has changed. It waits for no unit to start:
 * the agent can take minutes, and `trivet-slot.service` must end before most of them.
 * @throws InstallError
 */
export function startUnits(machine: Machine, { units }: InstallationPlan, changed: readonly string[]): void {
  const namesOf = (isChosen: (unit: OwnUnit) => boolean) => units.filter(isChosen).map(({ name }) => name);
  control(machine, ['daemon-reload']);
  control(machine, ['enable', '--quiet', ...namesOf(({ wantedBy }) => wantedBy !== null)]);
  const others = namesOf(({ name, wantedBy, isTask }) => wantedBy !== null && !isTask && name !== agentUnit);
  // A socket unit gets new addresses only when it starts, and it cannot start while its service runs.
  if (changed.includes(`${installPaths.units}/${dnsUnit}`) && others.includes(dnsUnit))
    control(machine, ['stop', dnsUnit, agentUnit]);
  control(machine, ['start', '--no-block', ...others]);
  // Restart the container engine and the helper if something has changed. Pods continue to run meanwhile.
  const started = namesOf(
    ({ wantedBy, keepsRunning, isTask }) => wantedBy === null && !keepsRunning && !isTask,
  );
  if (changed.length > 0 && started.length > 0) control(machine, ['try-restart', '--no-block', ...started]);
  control(machine, [changed.length > 0 ? 'restart' : 'start', '--no-block', agentUnit]);
}

const [agentUnit, dnsUnit] = ['trivet.service', 'trivet-dns.socket'];

function control(machine: Machine, words: readonly string[]): void {
  requireSuccess(machine, 'systemctl', words);
}

/**
 * Settings that change on a node with containers, besides those of `containers.sysctl`. A removal restores
 * them. The limit of tracked connections is left out, because lowering it could drop the host's connections.
 */
const kernelSettings = [
  // The kernel changes this setting when the first WireGuard interface is created.
  'net/ipv4/conf/all/send_redirects',
  'net/ipv6/conf/all/forwarding',
];

function readKernelSettings(machine: Machine, { files }: InstallationPlan): Readonly<Record<string, string>> {
  const listed = String(files.find((file) => file.path.endsWith('/containers.sysctl'))?.content ?? '');
  const names = (listed.match(/^[\w.]+(?= =)/gm) ?? []).map((name) => name.replaceAll('.', '/'));
  // The network plugin raises `accept_ra`, so that the machine keeps its routers.
  const ofLinks = globSync('net/ipv6/conf/*/accept_ra', { cwd: machine.at('/proc/sys') }).filter(
    (name) => !isClusterLink(name.split('/')[3] ?? ''),
  );
  const present = [...kernelSettings, ...names, ...ofLinks].filter((name) =>
    existsSync(machine.at(`/proc/sys/${name}`)),
  );
  return Object.fromEntries(
    present.map((name) => [name, readFileSync(machine.at(`/proc/sys/${name}`), 'utf8').trim()]),
  );
}

/** Returns the missing parent directories of these files, the outermost first. */
function missingDirectories(machine: Machine, files: readonly string[]): readonly string[] {
  const parents = files.flatMap((file) => {
    const directories: string[] = [];
    for (let at = path.dirname(file); at !== '/'; at = path.dirname(at)) directories.unshift(at);
    return directories;
  });
  return unique(parents).filter((directory) => !existsSync(machine.at(directory)));
}

function makeDirectory(machine: Machine, directory: string): void {
  mkdirSync(machine.at(directory), { recursive: true, mode: 0o755 });
}

/** Replaces the program by renaming, because the old one may be running. */
function copyProgram(machine: Machine, executable: string): boolean {
  const target = machine.at(installPaths.program);
  if (existsSync(target) && readFileSync(target).equals(readFileSync(executable))) return false;
  const unfinished = `${target}.new`;
  copyFileSync(executable, unfinished);
  chmodSync(unfinished, 0o755);
  renameSync(unfinished, target);
  return true;
}

function writeFile(machine: Machine, { path: file, content, mode }: PlannedFile): boolean {
  const target = machine.at(file);
  makeDirectory(machine, path.dirname(file));
  const isSame = existsSync(target) && readFileSync(target).equals(Buffer.from(content));
  if (!isSame) writeFileDurably(target, content, mode);
  // Set the mode explicitly, because it must not depend on the user's umask.
  chmodSync(target, mode);
  return !isSame;
}

function writeLink(machine: Machine, { path: file, target }: PlannedLink): boolean {
  const place = machine.at(file);
  makeDirectory(machine, path.dirname(file));
  const old = lstatSync(place, { throwIfNoEntry: false });
  if (old?.isSymbolicLink() && readlinkSync(place) === target) return false;
  if (old !== undefined) rmSync(place);
  symlinkSync(target, place);
  return true;
}

function unique(texts: readonly string[]): string[] {
  return [...new Set(texts)];
}
