/**
 * Answers `logs`: the messages of the agent, containerd and the system on a device. If the agent does not
 * answer, the command `trivet logs` calls this module itself.
 */
import path from 'node:path';
import type { LogsAnswer } from '../../admin/protocol.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { existsSync } from '../../base/host/files.ts';
import { clearTimeout, monotonicNow, setTimeout } from '../../base/host/time.ts';
import { fileSlots } from '../../base/local-node.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { logUnits, type ReadJournal, readJournal } from '../../machine/journal/read-journal.ts';
import { type Saving, saveRegularly } from '../../machine/journal/save-regularly.ts';
import { presentBoot, SavedLog } from '../../machine/journal/saved-log.ts';
import { agentMethods } from '../methods.ts';

/** The answer is a single message, so it is limited to this size. Only the end of a longer log is sent. */
const maxBytes = 2 * 1024 * 1024;

const readOwnLog: ReadJournal = async (options) =>
  fileSlots === null
    ? await readJournal(options)
    : await (await import('../../machine/journal/read-log-files.ts')).readLogFiles(fileSlots, options);

export interface DeviceLogOptions {
  /** The agent's data directory. */
  readonly dataDirectory: string;
  /** Default: `journalctl`. */
  readonly read?: ReadJournal;
  /**
   * Whether this machine has a journal and Trivet's units. Default: true if the machine runs an appliance
   * image, or has a Trivet installation.
   */
  readonly isDevice?: boolean;
  /** The ID of the machine's current boot. Default: read from the kernel. */
  readonly boot?: string;
}

/** Whether the machine runs an appliance image, or has a Trivet installation. */
export function hasDeviceJournal(): boolean {
  return (
    fileSlots === null && [installPaths.imageFacts, installPaths.record].some((file) => existsSync(file))
  );
}

/** The messages that are kept on the data partition. */
function openSavedLog({
  dataDirectory,
  read = readOwnLog,
  boot = presentBoot(),
}: DeviceLogOptions): SavedLog {
  return new SavedLog({ directory: path.join(dataDirectory, 'log'), read, boot });
}

/** Saves the device's log from now on. Returns null if this machine is not an appliance. */
export function keepDeviceLog(options: DeviceLogOptions, log: Log): Saving | null {
  // An appliance has its journal only in memory. Other distributions save their journal themselves.
  if (!(options.isDevice ?? existsSync(installPaths.imageFacts))) return null;
  const saved = openSavedLog(options);
  return saveRegularly({
    // Do not log a warning here. Each warning triggers another save, so a persistent error would cause an
    // endless loop.
    save: () => saved.save().catch((error) => log.debug(`the log could not be saved: ${messageOf(error)}`)),
    nowMilliseconds: () => monotonicNow(),
    after: (milliseconds, run) => {
      const timer = setTimeout(run, milliseconds).unref();
      return () => clearTimeout(timer);
    },
  });
}

/** Validates `params`, because commands and pages also call it. Rejects with `AdminRefusal`. */
export async function answerLogs(options: DeviceLogOptions, params: unknown): Promise<LogsAnswer> {
  const { unit, lines, after, previous } = agentMethods.parse('logs', params);
  if (unit === 'audit') throw new AdminRefusal('notPossible', 'Only a running agent reads the audit log.');
  if (!(options.isDevice ?? (hasDeviceJournal() || fileSlots !== null))) {
    const instead =
      'its log is where it was started: in the terminal, or for a service in "journalctl --unit=NAME"';
    throw new AdminRefusal('notPossible', `This agent does not run in an image of Trivet, so ${instead}.`);
  }
  try {
    if (previous) return { text: lastLines(openSavedLog(options).readEarlier(), lines), cursor: null };
    const { read = readOwnLog } = options;
    return await read({ choice: logUnits[unit], after, lines, maxBytes });
  } catch (error) {
    throw new AdminRefusal('unreadable', `The log cannot be read: ${messageOf(error)}.`);
  }
}

function lastLines(text: string, count: number): string {
  const lines = text.split('\n').slice(0, -1);
  return lines
    .slice(Math.max(0, lines.length - count))
    .map((line) => `${line}\n`)
    .join('');
}
