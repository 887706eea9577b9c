/** Opens ports on this machine, and hands them to `port-relay.ts`. */

import type { ChildProcess } from 'node:child_process';
import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../runtime/base/message-of.ts';
import type { PrivateHost } from '../../../runtime/base/private-host/private-host.ts';
import { BuildError } from '../../base/build-error.ts';
import type { RelayTarget } from './port-relay.ts';
import { formatListener, type PublishedPort } from './published-ports.ts';
import { SupervisedProgram } from './supervised-program.ts';

export interface Forward extends PublishedPort {
  readonly hosts: RelayTarget['hosts'];
  /** Default: 0. */
  readonly patienceMilliseconds?: RelayTarget['patienceMilliseconds'];
}

const relayProgram = path.join(import.meta.dirname, 'port-relay.ts');

/** `ports` has the port on this machine for each forward, in the same order. Throws `BuildError`. */
export async function forwardPorts(
  network: Pick<PrivateHost, 'spawnInNetwork'>,
  first: readonly Forward[],
  logFile: string,
) {
  const forwards = [...first];
  const ports = forwards.map(({ port }) => port);
  let targets = forwards.map(targetOf);
  let running: ChildProcess | undefined;
  const opened = Promise.withResolvers<void>();
  const handOver = async (child: ChildProcess): Promise<void> => {
    running = child;
    for (const [index, forward] of forwards.entries()) {
      // After a restart of the relay, open the same ports as before.
      const socket = await listen({ ...forward, port: ports[index] ?? 0 });
      ports[index] = (socket.address() as net.AddressInfo).port;
      await new Promise((resolve) => child.send(targets[index]!, socket, resolve));
      socket.close();
    }
  };
  const relay = new SupervisedProgram(logFile, (log) => {
    const child = network.spawnInNetwork(
      process.execPath,
      [...process.execArgv, relayProgram],
      ['ignore', log, log, 'ipc'],
    );
    child.once('exit', () =>
      opened.reject(new Error(`the program that forwards ports has ended: see ${logFile}`)),
    );
    return child.once('message', () =>
      handOver(child).then(opened.resolve, (error) => {
        opened.reject(error);
        child.kill();
      }),
    );
  });
  try {
    await opened.promise;
  } catch (error) {
    await relay.stop();
    throw error;
  }
  /** Takes the same forwards with other `hosts` or another `nodePort`. Open connections stay. */
  const redirect = (next: readonly Forward[]): void => {
    const before = targets;
    targets = next.map(targetOf);
    for (const target of targets)
      if (!isDeepStrictEqual(target, before[target.id])) running?.send(target, () => {});
  };
  /** Appends a forward, and returns its port. Calls must not overlap. Rejects with `BuildError`. */
  const add = async (forward: Forward): Promise<number> => {
    const socket = await listen(forward);
    const { port } = socket.address() as net.AddressInfo;
    const target = targetOf(forward, forwards.length);
    forwards.push(forward);
    ports.push(port);
    targets.push(target);
    await new Promise((resolve) => running!.send(target, socket, resolve));
    socket.close();
    return port;
  };
  return { relay, ports, redirect, add };
}

function targetOf({ hosts, nodePort, patienceMilliseconds = 0 }: Forward, id: number): RelayTarget {
  return { id, hosts, port: nodePort, patienceMilliseconds };
}

export async function listen(listener: PublishedPort): Promise<net.Server | dgram.Socket> {
  const { protocol, address, port } = listener;
  const socket =
    protocol === 'tcp'
      ? net.createServer((early) => early.destroy()).listen(port, address)
      : dgram.createSocket(net.isIPv6(address) ? 'udp6' : 'udp4').bind(port, address);
  try {
    await once(socket, 'listening');
    return socket;
  } catch (cause) {
    socket.close();
    const reasons: Readonly<Record<string, string>> = {
      EADDRINUSE: 'the port is in use. Choose another port, or end the program that uses it',
      EACCES: 'only root may open this port. Choose a port from 1024 on',
      EADDRNOTAVAIL: 'this computer does not have that address. Use one of its addresses, or 0.0.0.0 for all',
    };
    const reason = reasons[(cause as NodeJS.ErrnoException).code ?? ''] ?? messageOf(cause);
    throw new BuildError('local-cluster', `--publish ${formatListener(listener)}: ${reason}.`, { cause });
  }
}

/** Any free TCP port on loopback, for this port of a node. */
export function anyPort(nodePort: number): PublishedPort {
  return { protocol: 'tcp', address: '127.0.0.1', port: 0, nodePort };
}
