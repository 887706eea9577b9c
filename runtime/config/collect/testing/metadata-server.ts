/** Runs the simulated metadata service of a cloud on a local port, with faults for chosen paths. */
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { CloudName } from '../clouds.ts';
import type { Instance } from './simulated-cloud.ts';
import { simulatedClouds } from './simulated-clouds.ts';

/**
 * The answer to a request: a status code, or a fault. `hang`: no answer. `drip`: a body that arrives byte by
 * byte and never ends. `endless`: a body that arrives fast and never ends. `garbage`: an answer that is not
 * HTTP. `cut`: the connection closes in the middle of the body. `headers`: a header that is too long.
 */
export type Fault = number | 'hang' | 'drip' | 'endless' | 'garbage' | 'cut' | 'headers';

export interface MetadataServerOptions {
  readonly address?: string;
  readonly port?: number;
  /**
   * Each fault applies to requests whose path begins with `path`. It applies to the first `times` such
   * requests, or to all if `times` is not set.
   */
  readonly faults?: readonly { readonly path: string; readonly fault: Fault; readonly times?: number }[];
}

export interface RunningServer {
  readonly base: string;
  /** "METHOD path" of every request. */
  readonly requests: readonly string[];
  close(): Promise<void>;
}

export async function startMetadataServer(
  cloud: CloudName,
  instance: Instance,
  options: MetadataServerOptions = {},
): Promise<RunningServer> {
  const answer = simulatedClouds[cloud].serve(instance);
  const left = (options.faults ?? []).map((fault) => ({ times: Number.POSITIVE_INFINITY, ...fault }));
  const requests: string[] = [];
  const timers = new Set<NodeJS.Timeout>();
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    const fault = left.find(({ path, times }) => times > 0 && request.url?.startsWith(path));
    if (fault !== undefined) {
      fault.times -= 1;
      misbehave(fault.fault, response, timers);
      return;
    }
    const [status, body = '', headers = {}] = answer(request);
    response.writeHead(status, headers).end(body);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(options.port ?? 0, options.address ?? '127.0.0.1', resolve);
  });
  const { address, port } = server.address() as AddressInfo;
  const close = (): Promise<void> => {
    for (const timer of timers) clearInterval(timer);
    server.closeAllConnections();
    return new Promise((resolve) => server.close(() => resolve()));
  };
  return { base: `http://${address}:${port}`, requests, close };
}

function misbehave(fault: Fault, response: ServerResponse, timers: Set<NodeJS.Timeout>): void {
  const megabyte = Buffer.alloc(1024 * 1024, 'x');
  switch (fault) {
    case 'hang':
      return;
    case 'drip':
      response.writeHead(200);
      timers.add(setInterval(() => response.write('x'), 50));
      return;
    case 'endless':
      response.writeHead(200);
      timers.add(setInterval(() => response.write(megabyte), 5));
      return;
    case 'garbage':
      response.socket?.end('\x00\x01 this is not HTTP\r\n\r\n');
      return;
    case 'cut':
      response.writeHead(200, { 'content-length': '1000' }).write('#trivet');
      setTimeout(() => response.socket?.destroy(), 20);
      return;
    case 'headers':
      response.writeHead(200, { 'x-long': 'x'.repeat(12_000) }).end();
      return;
    default:
      response.writeHead(fault, { location: 'http://192.0.2.1/stolen' }).end('not now');
  }
}
