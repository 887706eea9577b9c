/** Services as a Compose project publishes them, and UDP clients and servers for a lab's machines. */
import { once } from 'node:events';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { object } from './lab.ts';
import type { Machine } from './machines.ts';

export interface Published {
  readonly annotations: Readonly<Record<string, string>>;
  /** Each is `[port, targetPort, protocol]`. */
  readonly ports: readonly (readonly [number, number, string])[];
  readonly externalIPs: readonly string[];
}

/** Creates a dual-stack Service. Returns a function that replaces its pods, by their addresses. */
export async function publish(
  client: ApiClient,
  name: string,
  { annotations, ports, externalIPs }: Published,
) {
  const named = ports.map(([port, targetPort, protocol], index) => ({
    name: `p${index}`,
    port,
    targetPort,
    protocol,
  }));
  const metadata = { name, namespace: 'default', annotations };
  const spec = { ipFamilyPolicy: 'RequireDualStack', externalIPs, ports: named };
  await client.create(resources.services, object('Service', name, { metadata, spec }));
  return async (...pods: readonly (readonly string[])[]): Promise<void> => {
    for (const [index, addressType] of ['IPv4', 'IPv6'].entries()) {
      const own = { name: `${name}-${index}`, namespace: 'default' };
      const slice = object('EndpointSlice', '', {
        metadata: { ...own, labels: { 'kubernetes.io/service-name': name } },
        addressType,
        ports: named.map(({ name, targetPort, protocol }) => ({ name, port: targetPort, protocol })),
        endpoints: pods.map((pod) => ({
          addresses: [pod[index]],
          nodeName: `node-${pod[0]?.split('.')[2]}`,
        })),
      });
      await client
        .create(resources.endpointSlices, slice)
        .catch(() => client.patch({ ...resources.endpointSlices, ...own }, { kind: 'merge', body: slice }));
    }
  };
}

const server = `const [, name, ...ports] = process.argv;
  Promise.all(ports.map((own) => new Promise((bound) => {
    const socket = require('node:dgram').createSocket('udp6');
    socket.on('message', (data, { port, address }) =>
      socket.send([name, own, address.replace('::ffff:', '')].join(' ').padEnd(data.length), port, address));
    socket.bind(Number(own), bound);
  }))).then(() => process.send('ready'));`;

/** Starts servers that answer `POD PORT CLIENT`, padded to the size of the question. */
export async function serveDatagrams(
  machine: Machine,
  pod: string,
  ...ports: readonly number[]
): Promise<void> {
  await once(await machine.runInPod(pod, server, [pod, ...ports.map(String)]), 'message');
}

const sender = `const [, from, size, to, ...hosts] = process.argv;
  const socket = require('node:dgram').createSocket(hosts[0].includes(':') ? 'udp6' : 'udp4');
  const answers = new Map();
  const end = () => process.stdout.write(hosts.map((host) => answers.get(host) ?? 'silence').join(), process.exit);
  socket.on('message', (answer, { address, port }) => {
    if (port === Number(to)) answers.set(address, String(answer).trim());
    if (answers.size === hosts.length) end();
  });
  const send = () => hosts.forEach((host) => socket.send(Buffer.alloc(Number(size)), Number(to), host));
  socket.bind(Number(from), () => setInterval(send, 100));
  setTimeout(end, 1500);`;

/** Asks all hosts from one socket. Only an answer from the address and port that were asked counts. */
export function askDatagrams(
  machine: Pick<Machine, 'runInNetwork'>,
  hosts: readonly string[],
  { to, from = 0, bytes = 1 }: { readonly to: number; readonly from?: number; readonly bytes?: number },
): Promise<string> {
  return machine.runInNetwork(process.execPath, ['-e', sender, ...[from, bytes, to].map(String), ...hosts]);
}
