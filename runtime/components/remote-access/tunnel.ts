/** Keeps this machine connected to the relay, at one of the site's listeners, until a signal aborts. */
import { backoff } from '../../base/backoff.ts';
import { pause } from '../../base/clock.ts';
import { randomFraction, randomInt } from '../../base/host/random.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { type Attempt, connectOnce } from './connect-once.ts';
import { listenersOf, listenersPerSite } from './listeners.ts';
import type { Failure } from './ssh-client.ts';

export interface TunnelOptions extends Omit<Attempt, 'listener' | 'onListening'> {
  readonly listenerName: string;
  readonly log: Log;
}

const pauses = { first: 2_000, max: 60_000 };
/** Other machines and lost connections hold some listeners. Only more refusals in a row are a failure. */
const usualRefusals = 4;

export class Tunnel {
  isConnected = false;
  /** Null until an attempt has failed, and while connected. */
  failure: Failure | null = null;
  readonly #options: TunnelOptions;

  constructor(options: TunnelOptions, connect = connectOnce) {
    this.#options = options;
    void this.#run(connect);
  }

  async #run(connect: typeof connectOnce): Promise<void> {
    const { clock, log, signal, listenerName } = this.#options;
    const relay = formatEndpoint(this.#options.relay);
    const listeners = listenersOf(listenerName);
    let [index, failures, refusals] = [randomInt(0, listenersPerSite), 0, 0];
    const onListening = (): void => {
      [this.isConnected, this.failure, failures, refusals] = [true, null, 0, 0];
      log.info({ relay }, 'this machine is reachable through the relay');
    };
    while (!signal.aborted) {
      const listener = listeners[index++ % listenersPerSite]!;
      const failure = await connect({ ...this.#options, listener, onListening }).catch(
        (error: unknown): Failure => ({ kind: 'notStarted', detail: messageOf(error) }),
      );
      if (signal.aborted) return;
      if (this.isConnected)
        log.info({ relay, reason: failure.detail }, 'the connection to the relay has ended');
      else if (failure.kind === 'listener' && ++refusals <= usualRefusals) continue;
      else this.#keep(failure);
      this.isConnected = false;
      // The random part spreads the logins of all sites after a restart of the relay.
      await pause(clock, backoff(failures++, pauses) * (0.5 + randomFraction() / 2), signal);
    }
  }

  /** After failed logins, sshd drops connections from the site for a while. That must not hide the cause. */
  #keep(failure: Failure): void {
    const hasCause = this.failure?.kind === 'key' || this.failure?.kind === 'hostKey';
    if (failure.kind !== 'ended' || !hasCause) this.failure = failure;
  }
}
