/**
 * `trivet update`: installs a version of the system, shows the content of the slots, confirms a version on
 * trial, and updates the boot loader.
 */

import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { type AgentAddress, askAgent as askAgentOnce, isAdminError } from '../admin/client.ts';
import type { RolloutAnswer, SystemStatus } from '../admin/protocol.ts';
import { stopPodsFirst } from '../admin/stop-pods.ts';
import { packageDirectory } from '../base/package-version.ts';
import { describeVerdict } from '../components/manifests/state/describe-verdict.ts';
import { selfContainedComponents } from '../components/needs.ts';
import { workingAddons } from '../machine/updates/addon-health.ts';
import { armSlot, disarmSlot } from '../machine/updates/arm-slot.ts';
import { askAgent, askContacts, askContainers } from '../machine/updates/ask-agent.ts';
import { updateBootLoader } from '../machine/updates/boot-loader/update-loader.ts';
import { confirmUpdate } from '../machine/updates/confirm.ts';
import { contactsToKeep } from '../machine/updates/contacts.ts';
import {
  type DevicePaths,
  packageRestartRequest,
  readDevice,
  readImageFacts,
} from '../machine/updates/device.ts';
import { updatePartitionName } from '../machine/updates/format.ts';
import { type InstallOutcome, installUpdate } from '../machine/updates/install.ts';
import { countNetworkDevices, noteBefore, noteOutcome, readBefore } from '../machine/updates/notes.ts';
import { observeUse } from '../machine/updates/observe-use.ts';
import { OfferedUpdate } from '../machine/updates/offered-update.ts';
import { acceptedKeys } from '../machine/updates/open-update.ts';
import { keepImagesBefore } from '../machine/updates/other-slot/keep-images.ts';
import { returnToPrevious } from '../machine/updates/return-to-previous.ts';
import type { SignedDocument } from '../machine/updates/source/signed-document.ts';
import { readSystemStatus } from '../machine/updates/status.ts';
import type { UpdateSource } from '../machine/updates/update-file.ts';
import { correctUBoot } from '../migrations/machine/correct-u-boot.ts';
import { tell } from './follow-update.ts';
import { printText } from './print.ts';
import { readReleases } from './release.ts';
import { formatRollout } from './rollout.ts';
import { formatSystem } from './system-lines.ts';
import { announceRetry, prepareRestart } from './update-restart.ts';
import { answerSlotRequest } from './update-slots.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

/** An update to install. */
interface Order {
  readonly place: string | UpdateSource;
  /** The name of the update in messages. */
  readonly name: string;
  readonly retry: boolean;
  readonly isStaged?: boolean | undefined;
  /**
   * Root documents of the update source. These can name signing keys other than the key of the running image.
   */
  readonly roots?: readonly SignedDocument[] | undefined;
  /** Called with full sentences. */
  readonly tell: (sentence: string) => void;
}

/** The agent's usual socket, which the services of a device use. */
const ownSocket = '/run/trivet/trivet.sock';
const restartSentence =
  packageDirectory === null ? 'The machine restarts.' : 'Trivet restarts. The pods continue to run.';
const secondProbeMilliseconds = 5_000;
const unknownReleases = 'The releases of the application cannot be read now: see trivet status.';

/** Works on this machine. For another machine, see `offer-update.ts`. */
export async function updateCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [operation = '', file] = input.args;
  const socket = typeof agent === 'string' ? agent : ownSocket;
  switch (operation) {
    case 'install': {
      const name = file ?? `/dev/disk/by-partlabel/${updatePartitionName}`;
      const version = await install({ place: name, name, retry: input.flag('retry'), tell }, socket);
      if (version === null || !input.flag('restart')) return;
      await prepareRestart(socket, {
        force: input.flag('force'),
        version,
        isUnattended: file === undefined,
        tell,
      });
      return restart(socket);
    }
    case 'receive':
      return receive();
    case 'slots': {
      const version = await answerSlotRequest(() => noteCondition(readDevice().paths, socket));
      if (version === undefined) return;
      await prepareRestart(socket, { version, force: false, isUnattended: true, tell });
      return restart(socket);
    }
    case 'status':
      return showStatus(agent, input);
    case 'confirm':
      return confirm(socket);
    case 'start':
    case 'activate':
      return (await import('./installation.ts')).slotCommand(operation, tell);
    case 'boot-loader':
      return updateLoader();
    default:
      throw usageError(
        `There is no "update ${operation}": use install, status, now, pause, resume, pin, unpin, rollback, accept or retry. See: trivet update --help`,
      );
  }
}

/**
 * Installs an offered update, or returns to the other slot. Standard input is the connection
 * (`offered-update.ts`).
 */
async function receive(): Promise<void> {
  const offered = await OfferedUpdate.receive(new Socket({ fd: 0, readable: true, writable: true }));
  const { offer } = offered;
  const { name, retry, roots, back, arming, isStaged, force = false } = offer;
  const tellBoth = (sentence: string): void => {
    tell(sentence);
    offered.tell(sentence);
  };
  try {
    let willRestart = back?.step === 'switch';
    if (back !== undefined) await returnToPrevious(readDevice(), back);
    else if (arming?.step === 'arm') await armSlot(readDevice(), arming.version, noteContacts);
    else if (arming?.step === 'disarm') await disarmSlot(readDevice(), arming.version);
    else {
      const version = await install(
        { place: offered, name, retry, roots, isStaged, tell: tellBoth },
        ownSocket,
      );
      willRestart = version !== null && offer.restart;
      if (version !== null && willRestart)
        await prepareRestart(ownSocket, { version, force, isUnattended: false, tell: tellBoth });
      if (willRestart && !force) await noteContacts();
    }
    await offered.end(true, willRestart ? restartSentence : 'The machine does not restart now.');
    if (willRestart) await restart(ownSocket);
  } catch (error) {
    await offered.end(false, (error as Error).message);
    throw error;
  }
}

/** Returns the version that the next start tries; null if it runs already. */
async function install(
  { place, name, retry, roots, isStaged, tell: say }: Order,
  socket: string,
): Promise<string | null> {
  const device = readDevice();
  say(`Checking the update ${name}.`);
  let outcome: InstallOutcome;
  try {
    outcome = await installUpdate(place, device, {
      retry,
      isStaged,
      publicKeys: acceptedKeys(device.image, roots),
      tell: say,
      isAddonEnabled,
      use: await observeUse(socket),
      before: (step) => keepImagesBefore(step, socket, say),
      noteCondition: () => noteCondition(device.paths, socket),
    });
  } catch (error) {
    const message = `The update ${name} was not installed. ${(error as Error).message}`;
    noteOutcome(device.paths, { ok: false, message });
    throw new CommandError(message);
  }
  const message = messageOf(outcome);
  noteOutcome(device.paths, { ok: true, message });
  say(message);
  const isNew = outcome.kind !== 'running';
  // Only the rollout sends `roots`. It always sets `retry`, which is then not an operator's word.
  if (isNew && retry && roots === undefined) await announceRetry(socket, outcome.version);
  return isNew ? outcome.version : null;
}

/** Reads the files, because an update from a stick can begin before the agent has started its addons. */
async function isAddonEnabled(addon: string): Promise<boolean> {
  const { loadConfig } = await import('../config/load.ts');
  const { deviceConfigPaths } = await import('./config.ts');
  const { addons } = loadConfig(deviceConfigPaths).config;
  return Object.entries(addons).some(([name, settings]) => name === addon && settings?.enabled);
}

/**
 * Saves the machine's current condition. During the trial of the new version, `decideHealth` compares the new
 * condition with the saved one. If saving fails, for example because the data partition is full, the trial
 * has fewer checks.
 */
async function noteCondition(paths: DevicePaths, socket: string): Promise<void> {
  const agent = await askAgent(socket);
  try {
    noteBefore(paths, {
      wasMember: agent?.state === 'member',
      networkDevices: countNetworkDevices(paths),
      addons: workingAddons(agent),
      ranContainers: agent?.state === 'member' && (await askContainers(socket)).kind === 'started',
    });
  } catch (error) {
    tell(`The machine's present condition could not be saved: ${(error as Error).message}`);
  }
}

/** Adds the contacts to the saved condition. Only those from just before the restart say something. */
async function noteContacts(): Promise<void> {
  const { paths } = readDevice();
  const first = await askContacts(ownSocket);
  // One lost request or an election must not cost the trial its check of the network.
  const isDoubtful = first.peer === false || first.source === false;
  if (isDoubtful) await pause(secondProbeMilliseconds);
  const contacts = contactsToKeep(first, isDoubtful ? await askContacts(ownSocket) : {});
  try {
    const before = readBefore(paths) ?? { wasMember: false, networkDevices: 0 };
    noteBefore(paths, { ...before, contacts });
  } catch (error) {
    tell(`The machine's contacts could not be saved: ${(error as Error).message}`);
  }
}

function messageOf({ kind, version }: InstallOutcome): string {
  if (kind === 'staged')
    return `Version ${version} is installed. It starts when the rollout restarts the machine.`;
  return kind === 'running'
    ? `Version ${version} runs already: there is nothing to do.`
    : `Version ${version} is installed. The next start tries it.`;
}

/** Restarts the machine in the regular way, so that the agent can hand over its leadership. */
async function restart(socket: string): Promise<void> {
  tell(restartSentence);
  if (packageDirectory !== null) {
    writeFileSync(packageRestartRequest, '');
    return;
  }
  await stopPodsFirst(socket);
  const run = spawnSync('systemctl', ['reboot'], { encoding: 'utf8' });
  if (run.status !== 0) throw new CommandError(`The machine cannot be restarted: ${run.stderr?.trim()}`);
}

async function showStatus(agent: AgentAddress, input: Input): Promise<void> {
  const system = await askSystem(agent);
  const [releases, cluster] = await Promise.all([readReleases(agent), system && askRollout(agent)]);
  if (system === null && !releases?.length)
    throw new CommandError(
      `The agent's machine does not run a Trivet image or package.${releases ? '' : ` ${unknownReleases}`}`,
    );
  const lines = [
    ...(system === null ? [] : formatSystem(system)),
    ...(cluster === null ? [] : ['', ...formatRollout(cluster)]),
    ...(releases === null ? [unknownReleases] : []),
    // The lines of the cluster have the verdicts on its images.
    ...(releases ?? [])
      .filter(({ list }) => list !== 'image' || cluster === null)
      .flatMap(({ verdicts, schedule }) => verdicts.map(describeVerdict).concat(schedule ?? [])),
  ];
  const json = { ...system, cluster, releases: releases ?? [], areReleasesKnown: releases !== null };
  printText(input, json, `${lines.join('\n')}\n`);
}

/** Returns null if the agent does not answer. */
async function askRollout(agent: AgentAddress): Promise<RolloutAnswer | null> {
  return await askAgentOnce(agent, 'update.rollout', { action: 'status' }).catch(() => null);
}

/**
 * Asks the agent instead of reading this machine's files, because `agent` may be on another machine. If no
 * agent answers, reads the files, but only if this machine runs a Trivet image.
 */
async function askSystem(agent: AgentAddress): Promise<SystemStatus | null> {
  return await askAgentOnce(agent, 'update.status').catch((error: unknown) => {
    const isUnreachable = isAdminError(error) && error.code === 'unreachable';
    if (!isUnreachable || typeof agent !== 'string' || readImageFacts() === null) throw error;
    return readSystemStatus();
  });
}

async function confirm(socket: string): Promise<void> {
  const device = readDevice();
  await confirmUpdate(device, {
    look: async () => ({ agent: await askAgent(socket), networkDevices: countNetworkDevices(device.paths) }),
    selfContained: selfContainedComponents,
    probeContacts: () => askContacts(socket),
    checkContainers: () => askContainers(socket),
    now: () => performance.now() / 1000,
    pause: (seconds) => pause(seconds * 1000),
    tell,
  });
}

async function updateLoader(): Promise<void> {
  const outcome = await updateBootLoader(readDevice(), correctUBoot);
  if (outcome === null) return;
  if (!outcome.ok) throw new CommandError(outcome.message);
  tell(outcome.message);
}
