/** Keeps the kubelet's port open. The node works without it, so an occupied port is only a warning. */
import { messageOf } from '../../base/message-of.ts';
import type { Config } from '../../config/schema.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type {
  Listener,
  ListenerOptions,
  ServerCertificate,
} from '../../kubernetes/apiserver/http/listener.ts';

export interface MetricsPortOptions extends Pick<ListenerOptions, 'handle' | 'upgrades'> {
  readonly config: Pick<Config['api'], 'address' | 'metricsPort'>;
  /** The pods that run on this node. */
  readonly pods: () => readonly Pod[];
}

const usualPort = 10_250;
/** The port has a budget of its own, so that its clients cannot displace those of the API. */
const budgetBytes = 32 * 1024 * 1024;

export class MetricsPort {
  readonly #options: MetricsPortOptions;
  /** 0 if the port is switched off. */
  readonly #port: number;
  #certificate: ServerCertificate | null = null;
  #listener: Listener | null = null;
  #problem: string | null = null;
  #updating = Promise.resolve();

  constructor(options: MetricsPortOptions) {
    this.#options = options;
    // No pod could reach a loopback address, and several agents on one machine would compete for the port.
    const isLoopback = /^(127\.|::1$|localhost$)/.test(options.config.address);
    this.#port = options.config.metricsPort ?? (isLoopback ? 0 : usualPort);
  }

  /** Null if the port is switched off, or could not be opened. */
  get port(): number | null {
    return this.#port === 0 || this.#problem !== null ? null : this.#port;
  }

  warnings(): readonly string[] {
    if (this.#problem === null) return [];
    return [
      `Prometheus and metrics-server cannot read this node, because its port ${this.#port} is not available: ${this.#problem}. Free the port, or set api.metricsPort to another one, or to 0 for none.`,
    ];
  }

  use(certificate: ServerCertificate): Promise<void> {
    this.#certificate = certificate;
    this.#updating = this.#updating.then(() => this.#listener?.renew(certificate));
    return this.update();
  }

  /** Opens the port if it has become free, and closes it if a pod needs it. Call this regularly. */
  update(): Promise<void> {
    this.#updating = this.#updating
      .then(() => this.#reconcile())
      .catch((error: unknown) => {
        const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
        this.#problem = isTaken ? 'another program uses it' : messageOf(error);
      });
    return this.#updating;
  }

  close(): Promise<void> {
    this.#certificate = null;
    return this.update();
  }

  async #reconcile(): Promise<void> {
    const { config, pods, handle, upgrades } = this.#options;
    const [port, certificate] = [this.#port, this.#certificate];
    if (port === 0) return;
    // A pod with this host port comes first, because the application matters more than the metrics.
    const owner = pods().find((pod) => hasHostPort(pod, port))?.metadata;
    if (owner !== undefined) this.#problem = `the pod ${owner.namespace}/${owner.name} uses it`;
    if (owner !== undefined || certificate === null) {
      void this.#listener?.close();
      this.#listener = null;
    } else if (this.#listener === null) {
      const { openListener } = await import('../../kubernetes/apiserver/http/listener.ts');
      this.#listener = await openListener({
        address: config.address,
        port,
        certificate,
        handle,
        upgrades,
        budgetBytes,
      });
      this.#problem = null;
    }
  }
}

function hasHostPort({ spec }: Pod, port: number): boolean {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].some(({ ports = [] }) =>
    ports.some(({ hostPort, protocol = 'TCP' }) => hostPort === port && protocol === 'TCP'),
  );
}
