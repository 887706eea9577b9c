/** The socket of the Kubernetes API. It keeps trying to open while another program has the port. */
import { clearTimeout, monotonicNow, setTimeout } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type {
  Listener,
  ListenerOptions,
  ServerCertificate,
} from '../../kubernetes/apiserver/http/listener.ts';

const tryAgainMilliseconds = 5_000;
/** Closed connections are logged at most once in this interval. */
const evictionLogMilliseconds = 60_000;

export interface ApiListenerOptions extends Pick<ListenerOptions, 'handle' | 'upgrades'> {
  readonly config: () => LiveConfig['api'];
  readonly log: Log;
  /** Called when it is time for the next attempt to open the port. */
  readonly onRetry: () => void;
}

export class ApiListener {
  readonly #options: ApiListenerOptions;
  #opening: Promise<Listener | null> | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: ApiListenerOptions) {
    this.#options = options;
  }

  /** Does nothing if the port is open, or is being opened. */
  open(certificate: ServerCertificate): void {
    this.#opening ??= this.#open(certificate);
  }

  whenOpen(act: (listener: Listener) => void): void {
    void this.#opening?.then((listener) => listener && act(listener));
  }

  async close(): Promise<void> {
    const listener = await this.#opening;
    clearTimeout(this.#timer);
    await listener?.close();
  }

  async #open(certificate: ServerCertificate): Promise<Listener | null> {
    const { openListener } = await import('../../kubernetes/apiserver/http/listener.ts');
    const { config, handle, upgrades, log, onRetry } = this.#options;
    const { address, port } = config();
    let quietUntil = 0;
    const onEvicted = (client: string): void => {
      if (monotonicNow() < quietUntil) return;
      quietUntil = monotonicNow() + evictionLogMilliseconds;
      log.warn(
        { address: client },
        'the Kubernetes API closes connections of this client, because they hold too much memory',
      );
    };
    try {
      const listener = await openListener({ address, port, certificate, handle, upgrades, onEvicted });
      log.info({ port: listener.port }, 'the Kubernetes API listens');
      return listener;
    } catch (error) {
      // Do not end the agent, because the node still does its work for the cluster.
      log.error(
        `The Kubernetes API cannot listen on port ${port} of ${address}: ${(error as Error).message}. Stop the program that uses the port, or choose another one (api.port). The agent tries again.`,
      );
      this.#timer = setTimeout(() => {
        this.#opening = null;
        onRetry();
      }, tryAgainMilliseconds);
      return null;
    }
  }
}
