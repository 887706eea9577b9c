/**
 * `trivet config` shows the configuration in force and its sources. `trivet config collect` reads the
 * machine's configuration from its cloud or from a configuration disk. `trivet config forget` removes the
 * secret from the boot partition's file. `trivet config machine` applies the machine's own settings.
 * `trivet config ready` tells Azure that the machine has started. `trivet config uplink` runs the second
 * uplink. The commands that change settings for all nodes are in `settings.ts`.
 */
import { existsSync } from 'node:fs';
import { stringify } from 'yaml';
import { type AgentAddress, askAgent, isAdminError } from '../admin/client.ts';
import { forgetIn, unableMessage } from '../agent/forget-secrets.ts';
import {
  collectConfig,
  collectPaths,
  reportStart,
  useCloudClock,
  writeCollected,
} from '../config/collect/collect.ts';
import { type ConfigReport, explainConfig } from '../config/explain.ts';
import type { Sight } from '../config/layers.ts';
import { type ConfigPaths, loadConfig } from '../config/load.ts';
import { machinePaths, setUpMachine } from '../config/machine/set-up-machine.ts';
import { memberFile } from '../config/member-file.ts';
import { installPaths } from '../machine/install/paths.ts';
import { withWritableBootPartition } from '../machine/updates/boot-partition.ts';
import { readDevice } from '../machine/updates/device.ts';
import { agentOf, machineOf } from './commands/reach-node.ts';
import { formatExplained, valuesTree } from './config-lines.ts';
import { printText } from './print.ts';
import { isSettingsOperation, settingsCommand } from './settings.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

/**
 * The paths that the systemd units of a device or of an installation use. Only `credentials` differs from
 * what the units use: the agent's unit has a directory of its own (`%d`), whereas this command reads the
 * system's credentials.
 */
export const deviceConfigPaths: ConfigPaths & { readonly collected: string; readonly bootPartition: string } =
  {
    image: '/etc/trivet/config.yaml',
    bootPartition: existsSync(installPaths.record) ? installPaths.config : '/efi/trivet.yaml',
    collected: '/run/trivet/config/platform.json',
    credentials: '/run/credentials/@system',
  };

const internalOperations = ['collect', 'forget', 'machine', 'network', 'save-network', 'ready', 'uplink'];

export async function configCommand(input: Input): Promise<void> {
  const [operation, ...words] = input.args;
  const agent = operation === undefined ? machineOf(input) : agentOf(input);
  const seconds = input.count('timeout', 1);
  if (isSettingsOperation(operation)) return settingsCommand(operation, agent, input);
  if (operation !== undefined && !internalOperations.includes(operation)) {
    throw usageError(
      `There is no "config ${operation}": use set, unset, settings, or no operation. See: trivet config --help`,
    );
  }
  if (words.length > 0) throw usageError(`Usage: trivet config ${operation}, without "${words.join(' ')}"`);
  if (operation === 'collect') return collect(seconds);
  if (operation === 'forget') return forget();
  if (operation === 'machine') return machine();
  if (operation === 'network') return (await import('../machine/network/run-network.ts')).runNetwork();
  if (operation === 'save-network')
    return (await import('../machine/network/save-settings.ts')).saveNetwork();
  if (operation === 'ready') return reportReady(seconds);
  if (operation === 'uplink') return (await import('../machine/uplink/run-uplink.ts')).runUplink();
  const report = await fetchReport(agent);
  const config = valuesTree(report);
  const text = input.flag('explain') ? formatExplained(report) : stringify(config, { lineWidth: 0 });
  printText(input, { ...report, config }, text);
}

/** Asks the agent. If no agent runs, reads the files that the agent would read. */
async function fetchReport(agent: AgentAddress): Promise<ConfigReport> {
  try {
    return await askAgent(agent, 'config.show');
  } catch (error) {
    if (typeof agent !== 'string' || !isAdminError(error) || error.code !== 'unreachable') throw error;
    process.stderr.write(`${error.message} This is the configuration in the machine's files:\n`);
    try {
      return explainConfig(loadConfig(deviceConfigPaths));
    } catch (cause) {
      throw new CommandError((cause as Error).message);
    }
  }
}

/** Implements `trivet config collect`. Fails if the platform does not answer, so that systemd tries again. */
async function collect(seconds: number): Promise<void> {
  const collected = await collectConfig(collectPaths, seconds * 1000);
  writeCollected(deviceConfigPaths.collected, collected);
  useCloudClock(collectPaths);
  if (collected.sight.kind === 'unreadable') throw new CommandError(collected.sight.problem);
  process.stdout.write(`${tellSight(collected.place, collected.sight)}\n`);
}

/** Time limit for mounting the data partition. The partition of a large disk may need a repair first. */
const dataLimitMilliseconds = 600_000;

/**
 * Implements `trivet config machine`, which `trivet-machine.service` runs before the network starts. If the
 * settings have problems, the agent later reports them again in its status.
 */
async function machine(): Promise<void> {
  const { place, serves, problem, remarks } = await setUpMachine(machinePaths, dataLimitMilliseconds);
  const outcomes = {
    now: `The machine uses the settings in ${place}.`,
    kept: `The machine uses the last valid version of ${place}.`,
    nothing: 'The machine uses the settings of its image.',
  };
  process.stdout.write([...(problem === null ? [] : [problem]), ...remarks, outcomes[serves], ''].join('\n'));
}

/**
 * Tells Azure that the machine has started. Other clouds expect no such report. Fails if the report does not
 * arrive.
 */
async function reportReady(seconds: number): Promise<void> {
  const problem = await reportStart(collectPaths, seconds * 1000);
  if (problem !== null) throw new CommandError(problem);
}

/**
 * Implements `trivet config forget`, which `trivet-forget.service` runs. The agent starts that service if the
 * boot partition is mounted read-only.
 */
async function forget(): Promise<void> {
  if (!existsSync(memberFile(loadConfig(deviceConfigPaths).home)))
    throw new CommandError(
      'This machine is not a member of a cluster, so it still needs its secret. Nothing was done.',
    );
  const file = deviceConfigPaths.bootPartition;
  const outcome = await withWritableBootPartition(readDevice(), () => forgetIn(file));
  if (outcome === 'unable') throw new CommandError(unableMessage(file));
  const what = outcome === 'taken' ? 'was taken out of' : 'is not in';
  process.stdout.write(`The enrolment secret ${what} ${file}.\n`);
}

function tellSight(place: string, sight: Exclude<Sight, { kind: 'unreadable' }>): string {
  return sight.kind === 'text' ? `A configuration came from the ${place}.` : `The ${place} ${sight.note}.`;
}
