/**
 * The files of the WireGuard interface in the data directory, which the agent and `trivet install` share.
 * A node whose interface is named `wg0` keeps that name, because firewalls may use it.
 */

import path from 'node:path';
import { type TunnelName, tunnelNames } from '../cluster-network.ts';
import { existsSync } from '../host/files.ts';
import { makeDirectoryDurably, writeFileDurably } from './durable.ts';

/** If this file exists, the interface has the current name. */
const markerFile = (dataDirectory: string): string => path.join(dataDirectory, 'tunnel-name');

export function tunnelKeyFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'wireguard.key');
}

export function readTunnelName(dataDirectory: string): TunnelName {
  const isLegacy = existsSync(tunnelKeyFile(dataDirectory)) && !existsSync(markerFile(dataDirectory));
  return isLegacy ? tunnelNames.legacy : tunnelNames.current;
}

/** Makes the name permanent. Call this before the key is created. */
export function saveTunnelName(dataDirectory: string, name: TunnelName): void {
  if (name === tunnelNames.legacy || existsSync(markerFile(dataDirectory))) return;
  makeDirectoryDurably(dataDirectory);
  writeFileDurably(markerFile(dataDirectory), `${name}\n`);
}
