/** `trivet logs`: prints the log of the agent, of containerd or of the whole system. */

import { setTimeout as pause } from 'node:timers/promises';
import { type AgentAddress, connectAdmin, isAdminError } from '../admin/client.ts';
import type { AdminParams } from '../admin/methods.ts';
import type { LogsAnswer } from '../admin/protocol.ts';
import { answerLogs } from '../agent/administration/device-log.ts';
import { CommandError } from './words/command-error.ts';

export interface LogsOptions {
  readonly unit: string;
  /** Wait for new messages, until the command is interrupted. */
  readonly follow: boolean;
  readonly lines: number;
  /** Show the messages from before the machine's last start. */
  readonly previous: boolean;
}

/** A connection to an agent that answers `logs`. */
export interface LogSource {
  readonly ask: (params: AdminParams<'logs'>) => Promise<LogsAnswer>;
  readonly close: () => void;
}

const pollMilliseconds = 1_000;
/** The directory of the agent on a device. */
const dataDirectory = '/var/lib/trivet';

/** @param open opens a connection. With `follow`, it is called again if the connection is lost */
export async function printLogs(
  open: () => Promise<LogSource>,
  { unit: name, follow, lines, previous }: LogsOptions,
): Promise<void> {
  // The agent refuses a unit that it does not have.
  const unit = name as AdminParams<'logs'>['unit'];
  let source = await open();
  try {
    const first = await source.ask({ unit, lines, previous });
    process.stdout.write(first.text);
    if (previous && first.text === '')
      throw new CommandError('No messages were saved before the last start of the machine.');
    let { cursor: after, hasMore } = first;
    while (follow || hasMore) {
      if (!hasMore) await pause(pollMilliseconds);
      try {
        const next = await source.ask({ unit, ...(after === null ? { lines } : { after }) });
        process.stdout.write(next.text);
        ({ cursor: after, hasMore } = next);
      } catch (error) {
        if (!follow || !isLost(error)) throw error;
        source.close();
        process.stderr.write('trivet: the connection was lost: waiting until the machine answers again\n');
        source = await openAgain(open);
      }
    }
  } finally {
    source.close();
  }
}

/** Tries to connect until the agent answers, because the agent or the whole machine may be restarting. */
async function openAgain(open: () => Promise<LogSource>): Promise<LogSource> {
  for (;;) {
    await pause(pollMilliseconds);
    try {
      return await open();
    } catch (error) {
      if (!isLost(error)) throw error;
    }
  }
}

function isLost(error: unknown): boolean {
  const { name, code = '' } = error as Error & { readonly code?: string };
  return name === 'DialError' || ['closed', 'timeout', 'unreachable', 'busy'].includes(code);
}

/** If no agent answers, reads the journal directly, so that the user can see why the agent is not running. */
export async function openLog(agent: AgentAddress): Promise<LogSource> {
  try {
    const client = await connectAdmin(agent);
    const ask = async (params: AdminParams<'logs'>) => await client.request('logs', params);
    return { ask, close: () => client.close() };
  } catch (error) {
    if (typeof agent !== 'string' || !isAdminError(error) || error.code !== 'unreachable') throw error;
    return {
      ask: (params) =>
        answerLogs({ dataDirectory }, params).catch((refusal: Error & { readonly code?: string }) => {
          throw refusal.code === 'notPossible' ? new CommandError(error.message) : refusal;
        }),
      close: () => {},
    };
  }
}
