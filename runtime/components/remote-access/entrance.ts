/**
 * Takes the connections that come through the relay, and passes each to the port that its greeting names.
 * Those ports authenticate their clients with TLS, as they do on the site's network.
 */
import type { Socket } from 'node:net';
import { connect } from '../../base/host/sockets.ts';
import { joinSockets } from '../../base/join-sockets.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { greetingBytes, greetingOf, type Service, services } from './listeners.ts';

export interface Machine {
  readonly fingerprint: string;
  /** Returns null if the machine does not offer the service. */
  readonly portOf: (service: Exclude<Service, 'fingerprint'>) => Endpoint | null;
}

const greetingMilliseconds = 30_000;

export function enter(socket: Socket, { fingerprint, portOf }: Machine): void {
  const read = (): void => {
    const greeting: Buffer | null = socket.read(greetingBytes);
    if (greeting === null) return;
    socket.off('readable', read);
    const service = services.find((one) => greetingOf(one, fingerprint) === greeting.toString());
    const target = service && service !== 'fingerprint' && portOf(service);
    if (target) joinSockets(socket.setTimeout(0), connect({ ...target, noDelay: true }));
    else if (service === 'fingerprint') socket.resume().end(fingerprint);
    else socket.destroy();
  };
  socket.setTimeout(greetingMilliseconds, () => socket.destroy()).on('readable', read);
}
