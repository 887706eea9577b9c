/** Creates and deletes objects in the namespace `default`, and follows its pods with one watch. */
import { EventEmitter, once } from 'node:events';
import { createInterface } from 'node:readline';
import { busyboxImage } from '../../../../image/local/up/testing/up-cluster.ts';
import type {
  Container,
  Pod,
  PodTemplateSpec,
} from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiTarget } from '../api/api-client.ts';
import { openTransport, type Transport } from '../api/transport.ts';

type Resource = 'pods' | 'services' | 'deployments';

const limitSeconds = 180;
const pathOf = (resource: Resource): string =>
  `${resource === 'deployments' ? '/apis/apps' : '/api'}/v1/namespaces/default/${resource}`;

export class PodClient implements Disposable {
  readonly #transport: Transport;
  readonly #pods = new Map<string, Pod>();
  readonly #changes = new EventEmitter();

  constructor(target: ApiTarget) {
    this.#transport = openTransport(target);
    // Without the watch, `until` reports the failure.
    this.#watch().catch(() => {});
  }

  async create(resource: Resource, object: object): Promise<void> {
    await send(this.#transport, 'POST', pathOf(resource), object);
  }

  async remove(resource: Resource, name: string): Promise<void> {
    await send(this.#transport, 'DELETE', `${pathOf(resource)}/${name}`);
  }

  /** Creates a pod, and waits until it is ready. */
  async run(name: string, ...containers: readonly Container[]): Promise<void> {
    const { metadata, spec } = templateOf(name, containers);
    await this.create('pods', { metadata: { ...metadata, name }, spec });
    await this.until(name, (pods) => pods.some(isReady));
  }

  /** Deletes pods of `run`, and waits until they are gone. */
  async end(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.remove('pods', name);
    for (const name of names) await this.until(name, (pods) => pods.length === 0);
  }

  /** Waits until the pods with this value of the label `app` meet the condition. */
  async until(app: string, condition: (pods: readonly Pod[]) => boolean): Promise<void> {
    const signal = AbortSignal.timeout(limitSeconds * 1000);
    const pods = () => [...this.#pods.values()].filter(({ metadata }) => metadata?.labels?.app === app);
    while (!condition(pods()))
      await once(this.#changes, app, { signal }).catch(() => {
        throw new Error(
          `waited ${limitSeconds} s for the pods "${app}": ${JSON.stringify(pods()[0]?.status)}`,
        );
      });
  }

  [Symbol.dispose](): void {
    this.#transport.close();
  }

  async #watch(): Promise<void> {
    // kube-apiserver ends the watch of a client that falls behind.
    for (let version = ''; ;) {
      const { code, content } = await this.#transport.send(
        'GET',
        `${pathOf('pods')}?watch=1&resourceVersion=${version}`,
      );
      if (code !== 200) return;
      for await (const line of createInterface(content)) {
        const { type, object } = JSON.parse(line) as { type: string; object: Pod };
        const { name = '', labels, resourceVersion = '' } = object.metadata ?? {};
        version = resourceVersion;
        if (type === 'DELETED') this.#pods.delete(name);
        else this.#pods.set(name, object);
        this.#changes.emit(labels?.app ?? '');
      }
    }
  }
}

/** Returns a container that runs the script, and then waits. It ends at once on SIGTERM. */
export function containerOf(script = 'true', name = 'main'): Container {
  const command = ['/usr/bin/busybox', 'sh', '-c', `trap 'exit 0' TERM; ${script}; sleep 9999 & wait`];
  return { name, image: busyboxImage, command };
}

export function templateOf(app: string, containers: readonly Container[] = []): PodTemplateSpec {
  return {
    metadata: { labels: { app } },
    spec: { containers: containers.length > 0 ? [...containers] : [containerOf()] },
  };
}

export function isReady({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') ?? false;
}

/** Sends one request on a new TLS connection. */
export function askOnce(target: ApiTarget, path: string): Promise<string> {
  const transport = openTransport(target);
  return send(transport, 'GET', path).finally(transport.close);
}

async function send(transport: Transport, method: string, path: string, body?: object): Promise<string> {
  const { code, content } = await transport.send(method, path, body && Buffer.from(JSON.stringify(body)));
  // Node's `text` reports a premature close if a whole HTTP/2 answer has arrived before the call.
  let answer = '';
  content.setEncoding('utf8').on('data', (piece: string) => {
    answer += piece;
  });
  await once(content, 'end');
  if (!(code < 300)) throw new Error(`${method} ${path}: ${code} ${answer}`);
  return answer;
}
