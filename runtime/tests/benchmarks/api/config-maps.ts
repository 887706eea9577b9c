/** The objects and requests with which the benchmarks load the Kubernetes API. */
import type { ApiConnection, Reply } from './api-client.ts';

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly body?: Uint8Array;
}

export function configMapsIn(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/configmaps`;
}

interface Content {
  readonly name: string;
  /**
   * A number that distinguishes this version of the ConfigMap from other versions. Its last digit becomes the
   * label `shard`.
   */
  readonly number: number;
  readonly textBytes: number;
}

export function configMapOf({ name, number, textBytes }: Content): Buffer {
  const metadata = { name, labels: { app: 'bench', shard: String(number % 10) } };
  const data = { number: String(number), text: 'x'.repeat(textBytes) };
  return Buffer.from(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata, data }));
}

export async function createNamespace(api: ApiConnection, name: string): Promise<void> {
  const body = Buffer.from(JSON.stringify({ kind: 'Namespace', apiVersion: 'v1', metadata: { name } }));
  await ask(api, { method: 'POST', path: '/api/v1/namespaces', body });
}

/** Returns the path of a watch that reports the changes of a collection from now on. */
export async function watchPath(api: ApiConnection, collection: string): Promise<string> {
  const { body } = await ask(api, { method: 'GET', path: `${collection}?limit=1` });
  const { metadata } = JSON.parse(body.toString()) as { metadata: { resourceVersion: string } };
  return `${collection}?watch=1&resourceVersion=${metadata.resourceVersion}`;
}

/** @throws Error if the answer is not a success */
export async function ask(api: ApiConnection, { method, path, body }: Request): Promise<Reply> {
  const reply = await api.ask(method, path, body);
  if (reply.code >= 300)
    throw new Error(`${method} ${path}: ${reply.code} ${reply.body.toString().slice(0, 300)}`);
  return reply;
}
