/** Finds the sockets of the DNS server that systemd has passed to this process (sd_listen_fds(3)). Pure. */
import type { DnsSocket } from './dns-server.ts';

/** The value of `FileDescriptorName=` in the socket unit. */
const socketName = 'dns';
const firstDescriptor = 3;

/**
 * Returns the UDP socket and then the TCP socket, or an empty list if systemd has passed none. The unit must
 * list `ListenDatagram=` before `ListenStream=`.
 */
export function inheritedSockets(environment: NodeJS.ProcessEnv, processId: number): readonly DnsSocket[] {
  if (environment.LISTEN_PID !== String(processId)) return [];
  const own = (environment.LISTEN_FDNAMES ?? '')
    .split(':')
    .flatMap((name, index) => (name === socketName ? [firstDescriptor + index] : []));
  return own.map((fd, index) => ({ fd, protocol: index === 0 ? 'udp' : 'tcp' }));
}
