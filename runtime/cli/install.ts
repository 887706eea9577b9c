/**
 * `trivet install`: makes an ordinary Linux machine a member of a cluster. All checks come before the first
 * change. Repeating the command upgrades the installation, and keeps its configuration.
 */

import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { messageOf } from '../base/message-of.ts';
import { version } from '../base/version.ts';
import { addonPorts, installedAddonUnits } from '../components/needs.ts';
import { checkPartialConfig } from '../config/partial.ts';
import { checkEngine, chooseEngine } from '../machine/install/engine.ts';
import { readConfigFacts, writeConfig } from '../machine/install/machine-config.ts';
import { observeMachine } from '../machine/install/observe-machine.ts';
import { readPackedFiles } from '../machine/install/packed-files.ts';
import { installPaths } from '../machine/install/paths.ts';
import { planFiles } from '../machine/install/plan-files.ts';
import { thisMachine } from '../machine/install/this-machine.ts';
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
  const settings = readConfigFacts(
    config ?? readFileSync(machine.at(installPaths.config), 'utf8'),
    addonPorts,
  );
  const hasEngine = options.engine !== undefined || existsSync(machine.at(installPaths.engine));
  const { refusals, withoutContainers, hints } = validateMachine(facts, { ...settings, hasEngine });
  refuse(refusals);

  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const engineArchive = withoutContainers === null ? (options.engine ?? null) : null;
  if (engineArchive !== null) checkEngine(machine, engineArchive);
  const engine = withoutContainers === null ? chooseEngine(hasEngine, facts.programs) : null;
  const plan = planFiles(packed, engine, config, installedAddonUnits);
  say(`Installing Trivet ${version} in ${installPaths.library}`);
  const executable = process.execPath;
  const hasChanged = writeInstallation(machine, { plan, version, executable, engineArchive });
  startUnits(machine, plan, hasChanged);
  const status = await becomeMember(options, say);
  report(status, { withoutContainers, hints, json: options.json });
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
