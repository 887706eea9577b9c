/**
 * Takes the connections that come through the relay, and passes each to the port that its first byte names.
 * Those ports authenticate their clients with TLS, as they do on the site's network.
 */
import type { Socket } from 'node:net';
import { connect } from '../../base/host/sockets.ts';
import { joinSockets } from '../../base/join-sockets.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { type Service, serviceBytes } from './listeners.ts';

export interface Machine {
  readonly fingerprint: string;
  /** Returns null if the machine does not offer the service. */
  readonly portOf: (service: Exclude<Service, 'fingerprint'>) => Endpoint | null;
}

const firstByteMilliseconds = 30_000;

export function enter(socket: Socket, { fingerprint, portOf }: Machine): void {
  socket.setTimeout(firstByteMilliseconds, () => socket.destroy());
  socket.once('readable', () => {
    const byte = String(socket.read(1));
    const service = (Object.keys(serviceBytes) as Service[]).find((name) => serviceBytes[name] === byte);
    if (service === 'fingerprint') return void socket.resume().end(fingerprint);
    const target = service && portOf(service);
    if (!target) return void socket.destroy();
    joinSockets(socket.setTimeout(0), connect({ ...target, noDelay: true }));
  });
}
