/** The address of a program on another machine. */

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** `host:port`, with brackets around an IPv6 address. */
export function formatEndpoint(endpoint: Endpoint): string {
  return endpoint.host.includes(':')
    ? `[${endpoint.host}]:${endpoint.port}`
    : `${endpoint.host}:${endpoint.port}`;
}

/** Returns where a program of this machine reaches one of the machine's listeners. */
export function localEndpoint({
  address,
  port,
}: {
  readonly address: string;
  readonly port: number;
}): Endpoint {
  return { host: ['::', '0.0.0.0'].includes(address) ? '127.0.0.1' : address, port };
}
