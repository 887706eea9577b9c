/**
 * Finds the machines behind a site's listeners, and gives each of them ports on this computer. The ports stay
 * with their machine when it changes its listener.
 */
import net from 'node:net';
import { pause, realClock } from '../../base/clock.ts';
import { joinSockets } from '../../base/join-sockets.ts';
import { openLoopbackPort } from '../../base/loopback-port.ts';
import { greetingOf, type Service } from '../../components/remote-access/listeners.ts';

export interface SiteMachine {
  readonly fingerprint: string;
  readonly peerPort: number;
  readonly dashboardPort: number;
  readonly name: string;
}

export interface MachinesOptions {
  /** The local ports that lead to the site's listeners. */
  readonly links: readonly number[];
  /** Resolves with the machine's name. Rejects unless it proves that it belongs to the site. */
  readonly verify: (fingerprint: string, peerPort: number) => Promise<string>;
  readonly onChange: (machine: SiteMachine, answers: boolean) => void;
  readonly signal: AbortSignal;
}

const roundMilliseconds = 4_000;
/** The relay accepts connections for a lost machine until it notices the loss. They get no answer. */
const answerMilliseconds = 10_000;
/** sshd tests a connection only after 15 quiet seconds. Without this rest, it would keep a lost one. */
const restMilliseconds = 35_000;
/** The relay logs each look at a free listener. So all listeners are tried only in some rounds. */
const roundsPerSearch = 8;

export class SiteMachines {
  /** Why the last machine was not accepted. */
  refusal: Error | null = null;
  readonly #options: MachinesOptions;
  readonly #verified = new Map<string, SiteMachine>();
  /** The link at which each fingerprint has last answered. */
  readonly #links = new Map<string, number>();
  /** The machines that answer. The one that has answered for the longest time comes first. */
  readonly #answering = new Set<SiteMachine>();
  /** If no machine answers, this one may only be slow. */
  #lostLast: SiteMachine | undefined;
  readonly #asking = new Set<number>();

  constructor(options: MachinesOptions) {
    this.#options = options;
  }

  get answering(): readonly SiteMachine[] {
    return [...this.#answering];
  }

  get all(): readonly SiteMachine[] {
    return [...this.#verified.values()];
  }

  /** Asks each listener once. */
  async search(links = this.#options.links): Promise<void> {
    await Promise.all(links.filter((link) => !this.#asking.has(link)).map((link) => this.#ask(link)));
  }

  /** Follows the machines until the signal aborts. */
  async watch(): Promise<void> {
    const { signal, links } = this.#options;
    for (let round = 1; !signal.aborted; round += 1) {
      const isComplete = this.#answering.size > 0 && this.#answering.size === this.#verified.size;
      void this.search(isComplete && round % roundsPerSearch > 0 ? [...this.#links.values()] : links);
      await pause(realClock, roundMilliseconds, signal);
    }
  }

  /** Opens a local port that leads to the API of any machine that answers. */
  openApiPort(): Promise<number> {
    return openLoopbackPort(this.#options.signal, (socket) =>
      this.#pass(socket, 'api', (this.answering[0] ?? this.#lostLast)?.fingerprint ?? ''),
    );
  }

  async #ask(link: number): Promise<void> {
    this.#asking.add(link);
    const { signal } = this.#options;
    const limit = AbortSignal.timeout(answerMilliseconds);
    const fingerprint = await askFingerprint(link, AbortSignal.any([signal, limit]));
    const rest = limit.aborted ? restMilliseconds : 0;
    for (const machine of this.#answering)
      if (this.#links.get(machine.fingerprint) === link && machine.fingerprint !== fingerprint)
        this.#set(machine, false);
    if (fingerprint !== null) {
      this.#links.set(fingerprint, link);
      const machine = this.#verified.get(fingerprint) ?? (await this.#admit(fingerprint));
      if (machine === null) this.#links.delete(fingerprint);
      else if (!this.#answering.has(machine)) this.#set(machine, true);
    }
    void pause(realClock, rest, signal).then(() => this.#asking.delete(link));
  }

  #set(machine: SiteMachine, answers: boolean): void {
    if (answers) this.#answering.add(machine);
    else if (this.#answering.delete(machine)) this.#lostLast = machine;
    if (!this.#options.signal.aborted) this.#options.onChange(machine, answers);
  }

  async #admit(fingerprint: string): Promise<SiteMachine | null> {
    const refused = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, refused.signal]);
    const open = (service: Service) =>
      openLoopbackPort(signal, (socket) => this.#pass(socket, service, fingerprint));
    try {
      const [peerPort, dashboardPort] = [await open('peers'), await open('dashboard')];
      const name = await this.#options.verify(fingerprint, peerPort);
      const machine = { fingerprint, peerPort, dashboardPort, name };
      this.#verified.set(fingerprint, machine);
      return machine;
    } catch (error) {
      this.refusal = error as Error;
      refused.abort();
      return null;
    }
  }

  #pass(socket: net.Socket, service: Service, fingerprint: string): void {
    const link = this.#links.get(fingerprint);
    if (link === undefined) socket.destroy();
    else joinSockets(socket, greet(link, greetingOf(service, fingerprint), this.#options.signal));
  }
}

function greet(port: number, greeting: string, signal: AbortSignal): net.Socket {
  const socket = net.connect({ host: '127.0.0.1', port, noDelay: true, signal });
  socket.on('error', () => {}).write(greeting);
  return socket;
}

/** The answer only tells machines apart. It proves nothing. */
function askFingerprint(link: number, signal: AbortSignal): Promise<string | null> {
  const socket = greet(link, greetingOf('fingerprint', ''), signal).setEncoding('latin1');
  let answer = '';
  socket.on('data', (text: string) => {
    answer += text;
    if (answer.length >= 64) socket.destroy();
  });
  return new Promise((resolve) =>
    socket.on('close', () => resolve(/^[0-9a-f]{64}$/.test(answer) ? answer : null)),
  );
}
