/** Threads as parts of one simulated program. Their messages are events, and are not copied. */
import { EventEmitter } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import type { ConfigInForce } from '../../../../config/cluster-settings.ts';
import { setImmediate } from './time.ts';

class Port extends EventEmitter {
  other: Port | null = null;
  /** Messages wait for the first listener. */
  readonly #inbox: unknown[] = [];
  readonly #deliver = (): void => {
    while (this.#inbox.length > 0 && this.listenerCount('message') > 0)
      this.emit('message', this.#inbox.shift());
  };

  constructor(other: Port | null = null) {
    super();
    this.other = other;
    if (other !== null) other.other = this;
    this.on('newListener', () => setImmediate(this.#deliver));
  }

  postMessage(message: unknown): void {
    if (this.other !== null && this.other.#inbox.push(message) === 1) setImmediate(this.other.#deliver);
  }

  close(): void {
    if (this.other !== null) this.other.other = null;
    this.other = null;
  }
}

export class MessageChannel {
  readonly port1 = new Port();
  readonly port2 = new Port(this.port1);
}

interface WorkerData {
  readonly role: 'core' | 'storage' | 'certificates';
  readonly config: ConfigInForce;
  readonly storePort: MessagePort;
}

/** The roles of `core-thread.ts`, without its tuning of the real process. */
const roles = {
  core: async (port: MessagePort, { config, storePort }: Omit<WorkerData, 'role'>): Promise<void> =>
    (await import('../../../../agent/core/run-core.ts')).runCore(port, config, storePort),
  storage: async (port: MessagePort) =>
    (await import('../../../../datastore/storage-thread.ts')).runStorageThread(port),
  certificates: async (port: MessagePort) =>
    (await import('../../../../cluster/certificates/thread.ts')).runCertificateThread(port),
};

export class Worker extends Port {
  constructor(_file: URL, { workerData }: { readonly workerData: WorkerData }) {
    super();
    const inside = new Port(this) as unknown as MessagePort;
    setImmediate(() => void roles[workerData.role](inside, workerData));
  }

  async terminate(): Promise<void> {
    this.close();
    this.emit('exit', 1);
  }
}
