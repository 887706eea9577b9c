import type { Config } from './schema.ts';

/** Returns the TCP ports at which the agent itself is administered. */
export function managementPortsOf({ api, peers, datastore }: Config): readonly number[] {
  const ports = [api.metricsPort ?? 10_250, api.port, peers.port, datastore.etcdApi.port ?? 0];
  return ports.filter((port) => port !== 0);
}
