/**
 * `trivet install`: makes an ordinary Linux machine a member of a cluster. All checks come before the first
 * change. Repeating the command upgrades the installation, and keeps its configuration.
 */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { messageOf } from '../base/message-of.ts';
import { version } from '../base/version.ts';
import { installedAddonUnits } from '../components/needs.ts';
import { checkPartialConfig } from '../config/partial.ts';
import { sampleRules } from '../kubernetes/network/sample-rules.ts';
import { checkEngine, chooseEngine, withPrograms } from '../machine/install/engine.ts';
import type { FirewallMode, FirewallNeeds } from '../machine/install/firewall/entries.ts';
import { firewallFiles, readNeeds, saveNeeds } from '../machine/install/firewall/firewall-files.ts';
import { removeFirewallEntries, updateFirewall } from '../machine/install/firewall/update-firewall.ts';
import type { HostNeeds } from '../machine/install/host-units.ts';
import type { Machine } from '../machine/install/machine.ts';
import { readConfigFacts, writeConfig } from '../machine/install/machine-config.ts';
import { type MachineFacts, observeMachine } from '../machine/install/observe-machine.ts';
import { readPackedFiles } from '../machine/install/packed-files.ts';
import { installPaths } from '../machine/install/paths.ts';
import { planFiles } from '../machine/install/plan-files.ts';
import { readRecord } from '../machine/install/record.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
import { tryKernel } from '../machine/install/try-kernel.ts';
import { validateMachine } from '../machine/install/validate-machine.ts';
import { startUnits, writeInstallation } from '../machine/install/write-installation.ts';
import { ask, canAsk } from './ask-person.ts';
import { askToJoin, readParams } from './join.ts';
import { CommandError, usageError } from './words/command-error.ts';

export interface InstallOptions {
  readonly cluster: string | undefined;
  /** "-" reads it from standard input. */
  readonly secret: string | undefined;
  /** "-" reads it from standard input. */
  readonly token: string | undefined;
  /** Addresses of members. */
  readonly join: readonly string[];
  readonly name: string | undefined;
  /** Files with the public keys of operators, or the keys themselves. */
  readonly operator: readonly string[];
  readonly expect: number | undefined;
  readonly witness?: boolean;
  /** A file with a complete configuration, instead of the options above. */
  readonly config: string | undefined;
  /** The archive with the container engine. */
  readonly engine: string | undefined;
  /** Default: as before, or `all` for a new installation. */
  readonly firewall: FirewallMode | undefined;
  /** How long to wait until the machine is a member, in seconds. */
  readonly timeout: number;
  /** Never ask. */
  readonly yes: boolean;
  readonly json: boolean;
}

const socket = `${installPaths.runtime}/trivet.sock`;
const pauseMilliseconds = 1_000;

export async function installCommand(given: InstallOptions): Promise<void> {
  const machine = thisMachine();
  const packed = readPackedFiles();
  if (packed === null)
    throw new CommandError(
      'This program has no files for an installation. Build the executable with "trivet binary", copy it to the machine, and run it there.',
    );
  const facts = observeMachine(machine);
  // Check the machine before the person has to answer questions.
  refuse(validateMachine(facts, { ports: [], containers: false, hasEngine: true }).refusals);
  const options = await completeOptions(given, existsSync(machine.at(installPaths.config)));
  const config = chooseConfig(options);
  const settings = readConfigFacts(config ?? readFileSync(machine.at(installPaths.config), 'utf8'));
  const isUpgrade = existsSync(machine.at(installPaths.record));
  const isJoining = options.token !== undefined;
  const hasEngine = options.engine !== undefined || existsSync(machine.at(installPaths.engine));
  const { refusals, withoutContainers, hints } = validateMachine(facts, {
    ...settings,
    hasEngine,
    isUpgrade,
    isJoining,
  });
  refuse(refusals);

  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const engineArchive = withoutContainers === null ? (options.engine ?? null) : null;
  if (engineArchive !== null) checkEngine(machine, engineArchive);
  const engine = withoutContainers === null ? chooseEngine(hasEngine, facts.programs) : null;
  const host = engine === null ? {} : tryHost(machine, facts, engineArchive);
  const plan = planFiles(packed, engine, config, installedAddonUnits, host);
  say(`Installing Trivet ${version} in ${installPaths.library}`);
  const executable = process.execPath;
  const { firewall } = options;
  if (firewall === 'none' && isUpgrade) leaveFirewall(machine, say);
  const hasChanged = writeInstallation(machine, { plan, version, executable, engineArchive, firewall });
  const tcpPorts = [...settings.ports, settings.metricsPort].filter((port) => port !== 0);
  const reachable = openFirewall(machine, { tcpPorts, hasContainers: engine !== null, podRange: null });
  startUnits(machine, plan, hasChanged);
  const status = await becomeMember(options, say);
  report(status, { withoutContainers, hints: [...hints, ...reachable], json: options.json });
}

/** Throws `CommandError` if the kernel cannot run pods. */
function tryHost(machine: Machine, { programs, tunnel }: MachineFacts, archive: string | null): HostNeeds {
  const { refusals, needsUserspaceTunnel } = withPrograms(machine, { archive, programs }, (found) =>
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
async function completeOptions(options: InstallOptions, isConfigured: boolean): Promise<InstallOptions> {
  const { config, cluster, secret, token, join, name, operator, expect } = options;
  const lists = [...join, ...operator];
  const hasSettings =
    options.witness || [cluster, secret, token, name, expect, ...lists].some((value) => value !== undefined);
  if (config !== undefined) return options;
  const known = { ...options, secret: readInput(secret), token: readInput(token) };
  if (known.token !== undefined && cluster === undefined) {
    if (join.length === 0)
      throw usageError('--token also needs --join ADDRESS, with the address of a member, or --cluster NAME.');
    readParams(join, { token: known.token, timeout: options.timeout });
    return known;
  }
  if (!hasSettings && isConfigured) return options;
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

function readInput(text: string | undefined): string | undefined {
  return text === '-' ? readFileSync(0, 'utf8').trim() : text;
}

/** Returns the new text of `trivet.yaml`; null if the machine keeps its existing file. */
function chooseConfig(options: InstallOptions): string | null {
  const { config, cluster, secret, token, name, join, operator, expect } = options;
  try {
    if (config !== undefined) {
      const text = readFileSync(config, 'utf8');
      checkPartialConfig(text, config);
      return text;
    }
    if (cluster === undefined && token === undefined) return null;
    const operators = operator.map((key) => (existsSync(key) ? readFileSync(key, 'utf8') : key));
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
async function becomeMember(options: InstallOptions, say: (line: string) => void): Promise<ClusterStatus> {
  const { cluster, token, join, timeout } = options;
  const deadline = performance.now() + timeout * 1000;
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

interface Report {
  readonly withoutContainers: string | null;
  readonly hints: readonly string[];
  readonly json: boolean;
}

function report(
  { self, clusterName, clusterId }: ClusterStatus,
  { withoutContainers, hints, json }: Report,
): void {
  if (json) {
    const facts = { node: self, clusterName, clusterId, containers: withoutContainers === null };
    process.stdout.write(`${JSON.stringify({ ...facts, withoutContainers, hints }, null, 2)}\n`);
    return;
  }
  const lines = [
    `This machine (${self.name}) is a member of ${clusterName} (${clusterId}).`,
    ...(withoutContainers === null ? [] : [`It runs no containers: ${withoutContainers}.`]),
    ...hints,
    `Next: "trivet status" shows the cluster, and "trivet uninstall" removes Trivet. The configuration is in ${installPaths.config}.`,
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}
