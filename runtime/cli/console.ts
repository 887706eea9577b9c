/** `trivet console`: keeps the machine's status up to date on its consoles. A systemd unit runs it. */

import { hostname, networkInterfaces } from 'node:os';
import { type AdminClient, connectAdmin } from '../admin/client.ts';
import type { ClusterStatus, EnrolmentAnswer } from '../admin/protocol.ts';
import { pause, realClock } from '../base/clock.ts';
import { machineInterfaces } from '../base/cluster-network.ts';
import { lineSize } from '../machine/console/drawing.ts';
import { type ConsoleFacts, usableAddresses } from '../machine/console/facts.ts';
import { readUplink } from '../machine/console/read-uplink.ts';
import { renderScreen } from '../machine/console/screen.ts';
import { ConsoleTerminal, consoleDevices } from '../machine/console/terminals.ts';
import { socketOf } from './commands/reach-node.ts';
import type { Input } from './words/command.ts';

/** The pause between two requests while the status changes. */
const busyMilliseconds = 2_000;
/**
 * The pause while the status does not change. This pause is longer, because each request goes to the
 * cluster's leader.
 */
const quietMilliseconds = 10_000;
/** After this many answers without a change, the longer pause is used. */
const looksUntilQuiet = 10;
/** The time limit for an answer. It is long because a small machine is busy while it starts. */
const patiently = { timeoutMilliseconds: 15_000 };

export async function consoleCommand(input: Input): Promise<void> {
  const devices = input.texts('device');
  // The boot messages stay visible until the agent answers, but at most for this many seconds.
  const patience = input.count('patience', 0);
  const observer = new Observer(socketOf(input));
  if (input.flag('once')) {
    process.stdout.write(`${renderScreen(await observer.look(), lineSize).join('\n')}\n`);
    observer.close();
    return;
  }
  const terminals = openTerminals(devices.length > 0 ? devices : consoleDevices());
  // A machine may have no console: this is not an error.
  if (terminals.length === 0) {
    process.stdout.write('This machine has no console to show its status on.\n');
    return;
  }
  const stop = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => stop.abort());
  await watch(observer, terminals, patience * 1000, stop.signal);
  for (const terminal of terminals) terminal.close();
  observer.close();
}

/** Opens the consoles. If a device cannot be opened, writes an error to stderr, which goes to the journal. */
function openTerminals(devices: readonly string[]): ConsoleTerminal[] {
  return devices.flatMap((device) => {
    try {
      return [new ConsoleTerminal(device)];
    } catch (error) {
      process.stderr.write(`trivet: ${device} cannot be opened: ${(error as Error).message}\n`);
      return [];
    }
  });
}

async function watch(
  observer: Observer,
  terminals: readonly ConsoleTerminal[],
  patienceMilliseconds: number,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = performance.now();
  let [last, looks] = ['', 0];
  while (!signal.aborted) {
    const facts = await observer.look();
    const now = performance.now();
    if (facts.status !== null || now - startedAt >= patienceMilliseconds)
      for (const terminal of terminals) terminal.show(renderScreen(facts, terminal.size), now);
    const text = renderScreen(facts, lineSize).join('\n');
    looks = text === last ? looks + 1 : 0;
    last = text;
    await pause(realClock, looks < looksUntilQuiet ? busyMilliseconds : quietMilliseconds, signal);
  }
}

/** Keeps a connection to the agent and its last answers. */
class Observer {
  readonly #socket: string;
  #client: AdminClient | null = null;
  #status: ClusterStatus | null = null;
  #enrolment: EnrolmentAnswer | null = null;
  #site: ConsoleFacts['site'] = null;
  #silence: ConsoleFacts['silence'] = null;

  constructor(socket: string) {
    this.#socket = socket;
  }

  async look(): Promise<ConsoleFacts> {
    try {
      this.#client ??= await connectAdmin(this.#socket);
      this.#status = await this.#client.request('status', {}, patiently);
      this.#enrolment = await this.#lookAtEnrolment(this.#client, this.#status);
      // The agent refuses the request until its components have started.
      const isMember = this.#status.self.state === 'member';
      this.#site = isMember
        ? await this.#client.request('status.site', {}, patiently).catch(() => null)
        : null;
      this.#silence = null;
    } catch (error) {
      this.close();
      // Keep the first reason, so that the screen does not change with every failed request.
      this.#silence ??= { since: new Date(), reason: shortReason(error as Error & { code?: string }) };
    }
    return {
      hostName: hostname(),
      addresses: usableAddresses(machineInterfaces(networkInterfaces())),
      status: this.#status,
      enrolment: this.#enrolment,
      site: this.#site,
      uplink: readUplink(),
      silence: this.#silence,
    };
  }

  close(): void {
    this.#client?.close();
    this.#client = null;
  }

  /** Returns null while the cluster has no leader, because only the leader knows the state of enrolment. */
  async #lookAtEnrolment(
    client: AdminClient,
    { self, leader }: ClusterStatus,
  ): Promise<EnrolmentAnswer | null> {
    if (self.state !== 'member' || leader === null) return null;
    try {
      return await client.request('nodes.enrolment', { action: 'list' }, patiently);
    } catch (error) {
      // A refusal means that there is nothing to show. After any other error, keep the last answer, because
      // the leader may just have changed. If the agent itself is gone, the next request will notice.
      return (error as { code?: string }).code === 'refused' ? null : this.#enrolment;
    }
  }
}

function shortReason(error: Error & { readonly code?: string }): string {
  if (error.code === 'unreachable') return 'it does not run';
  return error.code === 'closed' ? 'it has ended' : 'it hangs, or the machine is too busy';
}
