/**
 * Continuously writes entries to the database of `site-objects.yaml`, and remembers which of them the
 * database has acknowledged. It connects through `kubectl port-forward`, as a person would.
 */
import net from 'node:net';
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { startKubectl } from '../../kubectl-command.ts';

const answerLimitMilliseconds = 30_000;
const pauseMilliseconds = 1_000;
/** The pause is long, because a TLS handshake takes an emulated machine much processor time. */
const reconnectMilliseconds = 5_000;

export class DatabaseClient {
  /** The entries that the database has acknowledged. Each is a different number. */
  readonly acknowledged: number[] = [];
  readonly #kubeconfigs: readonly string[];
  readonly #done: Promise<void>;
  #isStopping = false;
  #next = 1;

  /** @param kubeconfigs one for each machine. If a machine does not answer, the client uses the next one. */
  constructor(kubeconfigs: readonly string[]) {
    this.#kubeconfigs = kubeconfigs;
    this.#done = this.#run();
  }

  /** Resolves when the last write has ended. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#done;
  }

  async #run(): Promise<void> {
    for (let attempt = 0; !this.#isStopping; attempt += 1) {
      await this.#writeThrough(this.#kubeconfigs[attempt % this.#kubeconfigs.length] as string).catch(
        () => {},
      );
      await pause(reconnectMilliseconds);
    }
  }

  /** Writes until the connection ends. Then rejects. */
  async #writeThrough(kubeconfig: string): Promise<void> {
    const forward = startKubectl(kubeconfig, ['port-forward', 'service/database', ':6379']);
    try {
      const port = /127\.0\.0\.1:(\d+)/.exec(await nextLine(createInterface(forward.stdout)))?.[1];
      const socket = net.connect(Number(port), '127.0.0.1');
      const answers = createInterface(socket);
      // `nextLine` notices the end of the connection.
      socket.on('error', () => {});
      answers.on('error', () => answers.close());
      try {
        while (!this.#isStopping) {
          const entry = this.#next;
          this.#next += 1;
          socket.write(`RPUSH entries ${entry}\r\n`);
          const answer = await nextLine(answers);
          if (!answer.startsWith(':')) throw new Error(`the database answered: ${answer}`);
          this.acknowledged.push(entry);
          await pause(pauseMilliseconds);
        }
      } finally {
        socket.destroy();
      }
    } finally {
      forward.kill();
    }
  }
}

/** Rejects if the stream ends, or if no line arrives in time. */
function nextLine(lines: Interface): Promise<string> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      clearTimeout(timer);
      lines.off('line', take);
      lines.off('close', fail);
    };
    const take = (line: string): void => {
      end();
      resolve(line);
    };
    const fail = (): void => {
      end();
      reject(new Error('the connection to the database has ended'));
    };
    const timer = setTimeout(fail, answerLimitMilliseconds);
    lines.once('line', take);
    lines.once('close', fail);
  });
}
