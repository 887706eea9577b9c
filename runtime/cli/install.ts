/**
 * `trivet install`: makes an ordinary Linux machine a member of a cluster. All checks come before the first
 * change. Repeating the command upgrades the installation, and keeps its configuration.
 */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { readTextIfPresent } from '../base/files/durable.ts';
import { messageOf } from '../base/message-of.ts';
import { protocol } from '../base/protocol.ts';
import { systemVersion } from '../base/version.ts';
import { installedAddonUnits } from '../components/needs.ts';
import { checkPartialConfig } from '../config/partial.ts';
import { requireText } from '../config/read-yaml.ts';
import { sampleRules } from '../kubernetes/network/sample-rules.ts';
import { checkEngine, chooseEngine, type EngineSource, withPrograms } from '../machine/install/engine.ts';
import type { FirewallMode, FirewallNeeds } from '../machine/install/firewall/entries.ts';
import { firewallFiles, readNeeds, saveNeeds } from '../machine/install/firewall/firewall-files.ts';
import { removeFirewallEntries, updateFirewall } from '../machine/install/firewall/update-firewall.ts';
import type { HostNeeds } from '../machine/install/host-units.ts';
import { forgetChoices, readKeptChoices, requireNotOlder } from '../machine/install/kept-choices.ts';
import type { Machine } from '../machine/install/machine.ts';
import { readConfigFacts, writeConfig } from '../machine/install/machine-config.ts';
import { type MachineFacts, observeMachine } from '../machine/install/observe-machine.ts';
import { versionNames } from '../machine/install/package/layout.ts';
import { readPackedFiles } from '../machine/install/packed-files.ts';
import { installPaths } from '../machine/install/paths.ts';
import { planFiles } from '../machine/install/plan-files.ts';
import { readRecord } from '../machine/install/record.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
import { tryKernel } from '../machine/install/try-kernel.ts';
import { validateMachine } from '../machine/install/validate-machine.ts';
import { startUnits, writeInstallation, writePackageChoices } from '../machine/install/write-installation.ts';
import { ask, canAsk } from './ask-person.ts';
import { requireNoObstacle } from './install-obstacles.ts';
import { openPackage } from './install-package.ts';
import { askToJoin, readParams } from './join.ts';
import { printText } from './print.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

type InstallOptions = ReturnType<typeof readOptions>;

const socket = `${installPaths.runtime}/trivet.sock`;
const pauseMilliseconds = 1_000;

export async function installCommand(input: Input): Promise<void> {
  const given = readOptions(input);
  // Other users must be able to run the program. Each file with a secret has its own mode.
  process.umask(0o022);
  const machine = thisMachine();
  const packed = readPackedFiles();
  if (packed === null)
    throw new CommandError(
      'This program has no files for an installation. Build a package with "trivet build linux", copy it to the machine, and run it there.',
    );
  const facts = observeMachine(machine);
  // Check the machine before the person has to answer questions.
  refuse(validateMachine(facts, { ports: [], containers: false, hasEngine: true }).refusals);
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  using opened = await openPackage(machine, say);
  if (opened !== null && input.text('engine') !== undefined)
    throw usageError('A package has its own container engine: leave --engine out.');
  requireNotOlder(machine, { name: opened?.name ?? null, version: systemVersion, protocol });
  const kept = readKeptChoices(machine);
  const present = readTextIfPresent(machine.at(installPaths.config));
  const hasFile = (present ?? kept.config) !== null;
  const recipeHasCluster = readConfigFacts('', opened?.recipeConfig).hasCluster;
  const options = await completeOptions(given, { hasFile, recipeHasCluster });
  const config = chooseConfig(options, hasFile) ?? (present === null ? kept.config : null);
  const text = config ?? present ?? '';
  const settings = readConfigFacts(text, opened?.recipeConfig);
  const isUpgrade = existsSync(machine.at(installPaths.record));
  const isJoining = options.token !== undefined;
  const hasEngine =
    opened !== null || input.text('engine') !== undefined || existsSync(machine.at(installPaths.engine));
  const { refusals, withoutContainers, hints } = validateMachine(facts, {
    ...settings,
    hasEngine,
    isUpgrade,
    isJoining,
  });
  refuse(refusals);
  if (isUpgrade) await requireNoObstacle(machine);

  const hasContainers = withoutContainers === null;
  const archive = hasContainers ? (input.text('engine') ?? null) : null;
  if (archive !== null) checkEngine(machine, archive);
  const directory = opened === null ? undefined : path.join(opened.directory, versionNames.engine);
  const host = hasContainers ? tryHost(machine, facts, { archive, directory }) : {};
  say(`Installing Trivet in ${installPaths.library}`);
  const firewall = options.firewall ?? kept.firewall;
  if (firewall === 'none' && isUpgrade) leaveFirewall(machine, say);
  const write = (): (() => void) => {
    if (opened !== null) {
      const choices = { hasContainers, userspaceTunnel: host.userspaceTunnel };
      const hasNewConfig = writePackageChoices(machine, choices, { config, firewall });
      return () => opened.start(hasNewConfig);
    }
    const engine = hasContainers ? chooseEngine(hasEngine, facts.programs) : null;
    const plan = planFiles(packed, engine, config, installedAddonUnits, host);
    const executable = process.execPath;
    const changed = writeInstallation(machine, {
      plan,
      version: systemVersion,
      executable,
      engineArchive: archive,
      firewall,
    });
    return () => startUnits(machine, plan, changed);
  };
  const start = write();
  forgetChoices(machine);
  const tcpPorts = [...settings.ports, settings.metricsPort].filter((port) => port !== 0);
  const reachable = openFirewall(machine, { tcpPorts, hasContainers, podRange: null });
  start();
  const allHints = [...hints, ...reachable];
  if (options.timeout === 0) return report(input, null, withoutContainers, allHints);
  const deadline = performance.now() + options.timeout * 1000;
  await opened?.awaitTrial(deadline);
  report(input, await becomeMember(options, deadline, say), withoutContainers, allHints);
}

/** Returns the options that need checking, or that `completeOptions` may fill in. */
function readOptions(input: Input) {
  return {
    cluster: input.text('cluster'),
    secret: input.text('secret'),
    token: input.text('token'),
    join: input.texts('join'),
    name: input.text('name'),
    operator: input.texts('operator'),
    expect: input.countIfGiven('expect', 1),
    witness: input.flag('witness'),
    config: input.text('config'),
    firewall: readFirewallMode(input.text('firewall')),
    timeout: input.count('timeout', 0),
    yes: input.flag('yes'),
  };
}

function readFirewallMode(text: string | undefined): FirewallMode | undefined {
  if (text === undefined || text === 'all' || text === 'pods' || text === 'none') return text;
  throw usageError(`--firewall must be all, pods or none, not "${text}".`);
}

/** Throws `CommandError` if the kernel cannot run pods. */
function tryHost(
  machine: Machine,
  { programs, tunnel }: MachineFacts,
  engine: Omit<EngineSource, 'programs'>,
): HostNeeds {
  const { refusals, needsUserspaceTunnel } = withPrograms(machine, { ...engine, programs }, (found) =>
    tryKernel(machine, { ...found, rules: sampleRules() }),
  );
  refuse(refusals);
  return {
    hasNetworkManager: existsSync(machine.at(path.dirname(installPaths.networkManager))),
    userspaceTunnel: needsUserspaceTunnel ? tunnel.name : undefined,
  };
}

/** A broken firewall is a reason for `--firewall none`, so a failure does not stop the installation. */
function leaveFirewall(machine: Machine, say: (line: string) => void): void {
  try {
    removeFirewallEntries(machine);
  } catch (error) {
    say(`Earlier entries of Trivet may stay in the firewall: ${messageOf(error)}`);
  }
}

/** The agent adds the ports of addons and the range of pods later. An upgrade keeps what it has added. */
function openFirewall(machine: Machine, own: FirewallNeeds): readonly string[] {
  const before = readNeeds(machine.at(firewallFiles.needs));
  const tcpPorts = [...new Set([...own.tcpPorts, ...(before?.tcpPorts ?? [])])];
  const needs = { ...own, tcpPorts, podRange: own.hasContainers ? (before?.podRange ?? null) : null };
  saveNeeds(needs, machine.at);
  try {
    return updateFirewall(machine, needs, readRecord(machine)?.firewall ?? 'all');
  } catch (error) {
    throw new CommandError(
      `Trivet is installed, but was not started, because the firewall could not be changed: ${messageOf(error)}\nRepair the firewall and repeat the command, or add --firewall none.`,
    );
  }
}

function refuse(refusals: readonly string[]): void {
  if (refusals.length > 0) throw new CommandError(`${refusals.join('\n')}\nNothing was changed.`);
}

/** Reads secrets from standard input, and asks for missing options. */
async function completeOptions(
  options: InstallOptions,
  { hasFile, recipeHasCluster }: { readonly hasFile: boolean; readonly recipeHasCluster: boolean },
): Promise<InstallOptions> {
  const { config, cluster, secret, token, join } = options;
  if (config !== undefined) return options;
  const known = { ...options, secret: readInput(secret), token: readInput(token) };
  if (known.token !== undefined && cluster === undefined) {
    if (join.length === 0)
      throw usageError('--token also needs --join ADDRESS, with the address of a member, or --cluster NAME.');
    if (options.timeout === 0)
      throw usageError('--join with --token must wait for the cluster: raise --timeout.');
    readParams(join, { token: known.token, timeout: options.timeout });
    return known;
  }
  if (!hasSettings(options) && hasFile) return options;
  if (recipeHasCluster && cluster === undefined && secret === undefined) return options;
  if (cluster !== undefined && (known.secret ?? known.token) !== undefined) return known;
  if (options.yes || !canAsk())
    throw usageError(
      'Name the cluster: trivet install --cluster NAME --secret SECRET, or --join ADDRESS --token TOKEN (trivet token create, on a member).',
    );
  return {
    ...known,
    cluster: cluster ?? (await ask('Name of the cluster: ')),
    secret:
      known.secret ?? (await ask('Secret of the cluster (at least 16 characters): ', { isHidden: true })),
  };
}

function hasSettings(options: InstallOptions): boolean {
  const { witness, cluster, secret, token, name, expect, join, operator } = options;
  return (
    witness || [cluster, secret, token, name, expect, ...join, ...operator].some((one) => one !== undefined)
  );
}

function readInput(text: string | undefined): string | undefined {
  return text === '-' ? readFileSync(0, 'utf8').trim() : text;
}

/** Returns the new text of `trivet.yaml`; null if the machine keeps its existing file. */
function chooseConfig(options: InstallOptions, hasFile: boolean): string | null {
  const { config, cluster, secret, token, name, join, operator, expect } = options;
  try {
    if (config !== undefined) {
      const text = requireText(readFileSync(config), config);
      checkPartialConfig(text, config);
      return text;
    }
    if (hasFile && !hasSettings(options)) return null;
    const operators = operator.map((key) => (existsSync(key) ? requireText(readFileSync(key), key) : key));
    return writeConfig({
      cluster,
      secret,
      token,
      name,
      operators,
      addresses: join,
      expect,
      witness: options.witness,
    });
  } catch (error) {
    throw usageError(messageOf(error));
  }
}

/**
 * Waits until the machine is a member. Throws `CommandError` after the time limit; the agent keeps trying.
 */
async function becomeMember(
  options: InstallOptions,
  deadline: number,
  say: (line: string) => void,
): Promise<ClusterStatus> {
  const { cluster, token, join, timeout } = options;
  let status = await untilStatus(deadline, () => true, say);
  if (token !== undefined && cluster === undefined && status?.self.state !== 'member')
    await askToJoin(join, { agent: socket, token, timeout }, say);
  status = await untilStatus(deadline, ({ self }) => self.state === 'member', say);
  if (status?.self.state === 'member') return status;
  throw new CommandError(
    `Trivet is installed, but this machine is not a member after ${timeout} s${status?.reason ? `: ${status.reason}` : '.'} It continues to try. "trivet status" shows its state, and "trivet logs" the reasons.`,
  );
}

/**
 * Waits until `isReached` accepts the agent's status, and returns that status. After the deadline, returns
 * the last status, or null if the agent never answered.
 */
async function untilStatus(
  deadline: number,
  isReached: (status: ClusterStatus) => boolean,
  say: (line: string) => void,
): Promise<ClusterStatus | null> {
  let last: ClusterStatus | null = null;
  const told = new Set<string>();
  for (;;) {
    last = await askAgent(socket, 'status').catch(() => last);
    if (last !== null && isReached(last)) return last;
    const news = last === null ? 'Waiting for the agent' : (last.reason ?? 'Waiting for the cluster');
    // Print each reason only once: the agent tries the members in turn, so the same reasons come up
    // repeatedly.
    if (!told.has(news)) say(news);
    told.add(news);
    if (performance.now() >= deadline) return last;
    await pause(pauseMilliseconds);
  }
}

/** @param status null if the command has not waited */
function report(
  input: Input,
  status: ClusterStatus | null,
  withoutContainers: string | null,
  hints: readonly string[],
): void {
  const { self = null, clusterName = null, clusterId = null } = status ?? {};

  const facts = { node: self, clusterName, clusterId, containers: withoutContainers === null };

  const lines = [
    self === null
      ? 'Trivet is installed, and is starting.'
      : `This machine (${self.name}) is a member of ${clusterName} (${clusterId}).`,
    ...(withoutContainers === null ? [] : [`It runs no containers: ${withoutContainers}.`]),
    ...hints,
    `Next: "trivet status" shows the cluster, and "trivet uninstall" removes Trivet. The configuration is in ${installPaths.config}.`,
  ];
  printText(input, { ...facts, withoutContainers, hints }, `${lines.join('\n')}\n`);
}
