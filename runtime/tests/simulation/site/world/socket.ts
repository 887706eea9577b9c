/**
 * One end of a TCP connection or a Unix socket. Like TCP, it repeats packets with growing pauses while the
 * other computer is silent. It learns of that computer's restart only when it sends something.
 */
import { Duplex } from 'node:stream';
import { backoff } from '../../../../base/backoff.ts';
import { systemError } from './system-error.ts';
import { type Computer, current, type Program, type ScheduledEvent } from './world.ts';

/** Runs in the receiver's program. */
type Packet = (receiver: Socket) => void;

/** Linux gives up after about 15 minutes. */
const maxRepeats = 15;
/** Node.js sends ten probes, one each second. */
const probingMilliseconds = 10_000;

export class Socket extends Duplex {
  readonly program: Program;
  readonly localAddress: string;
  remoteAddress: string | undefined;
  connecting = true;
  timeout = 0;
  /** The kernel goes on sending after the program has ended. */
  readonly #kernel: Program;
  readonly #unsent: Packet[] = [];
  #peer: Socket | null = null;
  #isSending = false;
  #idle: ScheduledEvent | null = null;
  #probe: ScheduledEvent | null = null;
  readonly #sendEnd = (): void => this.send((peer) => peer.push(null));
  readonly #release = (): void => {
    this.#sendEnd();
    // An open HTTP parser of Node.js would keep the whole history in memory.
    (this as { parser?: { close(): void } | null }).parser?.close();
  };

  constructor() {
    super({ allowHalfOpen: false });
    this.program = current();
    this.#kernel = this.program.computer.kernel!;
    this.localAddress = this.program.computer.address;
    this.program.onEnd.add(this.#release);
  }

  join(peer: Socket): void {
    this.#peer = peer;
    this.remoteAddress = peer.localAddress;
    this.#startSending();
  }

  send(packet: Packet): void {
    this.#unsent.push(packet);
    this.#startSending();
  }

  override _read(): void {}

  override _writev(pieces: { chunk: Buffer }[], done: () => void): void {
    const bytes = Buffer.concat(pieces.map(({ chunk }) => chunk));
    this.#restartTimeout();
    this.send((peer) => {
      peer.#restartTimeout();
      peer.push(bytes);
    });
    done();
  }

  override _final(done: () => void): void {
    this.#sendEnd();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.program.onEnd.delete(this.#release);
    this.setTimeout(0).setKeepAlive(false);
    if (!this.writableFinished) this.#sendEnd();
    done(error);
  }

  setTimeout(milliseconds: number, onTimeout?: () => void): this {
    this.timeout = milliseconds;
    if (onTimeout) this[milliseconds > 0 ? 'once' : 'off']('timeout', onTimeout);
    this.#restartTimeout();
    return this;
  }

  setKeepAlive(isOn: boolean, milliseconds = 0): this {
    const probe = (hasFailed: boolean): void => {
      const isReached = this.#isReached();
      if (isReached ? this.#isForgotten() : hasFailed) this.#fail(isReached ? 'ECONNRESET' : 'ETIMEDOUT');
      else
        this.#probe = this.program.after(isReached ? milliseconds : probingMilliseconds, () =>
          probe(!isReached),
        );
    };
    if (this.#probe) this.#probe.act = null;
    if (isOn && milliseconds > 0) this.#probe = this.program.after(milliseconds, () => probe(false));
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #restartTimeout(): void {
    if (this.#idle) this.#idle.act = null;
    this.#idle = this.timeout > 0 ? this.program.after(this.timeout, () => this.emit('timeout')) : null;
  }

  #startSending(): void {
    if (this.#isSending || this.#peer === null || this.#unsent.length === 0) return;
    this.#isSending = true;
    this.#kernel.after(latency(this.program), () => this.#transmit(0));
  }

  #transmit(repeats: number): void {
    const peer = this.#peer!;
    if (!this.#isReached()) {
      if (repeats === maxRepeats) this.#fail('ETIMEDOUT');
      else
        this.#kernel.after(backoff(repeats, { first: 200, max: 120_000 }), () => this.#transmit(repeats + 1));
      return;
    }
    this.#isSending = false;
    if (this.#isForgotten()) return void this.#fail('ECONNRESET');
    for (const packet of this.#unsent.splice(0)) peer.program.after(0, () => peer.destroyed || packet(peer));
  }

  #isReached(): boolean {
    const { computer, world } = this.program;
    return areConnected(computer, world.computers.get(this.remoteAddress ?? ''));
  }

  #isForgotten(): boolean {
    return this.#peer === null || this.#peer.destroyed || !this.#peer.program.isAlive;
  }

  /** The delay lets the peer's last packets arrive first. */
  #fail(code: string): void {
    this.program.after(5, () => this.destroy(systemError(code, `the connection to ${this.remoteAddress}`)));
  }
}

export function areConnected(one: Computer, other: Computer | undefined): boolean {
  if (!one.kernel || !other?.kernel) return false;
  return one === other || (one.reaches(other) && other.reaches(one));
}

export function latency({ world }: Program): number {
  return world.between(0.1, 3 * world.slowness);
}
