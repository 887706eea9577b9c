/**
 * Passes time servers that become known after the boot to systemd-timesyncd. `trivet-time.service` moves the
 * files of this module into its configuration.
 */
import path from 'node:path';
import { renameSync, writeFileSync } from '../base/host/files.ts';

const debianPool = [0, 1, 2, 3].map((number) => `${number}.debian.pool.ntp.org`);

/** The cloud's server is used if neither a setting nor DHCP names one. */
export function requestCloudServer(server: string, directory = '/run/trivet'): void {
  writeDropIn(path.join(directory, 'time-cloud.conf'), 'FallbackNTP', [server, ...debianPool]);
}

/** The servers replace those of the recipe and of `machine.yaml`, whose file sorts before this one. */
export function requestTimeServers(servers: readonly string[], directory = '/run/trivet'): void {
  writeDropIn(path.join(directory, 'time-configured.conf'), 'NTP', servers);
}

function writeDropIn(file: string, key: string, servers: readonly string[]): void {
  // An empty assignment clears the list.
  writeFileSync(`${file}.new`, `[Time]\n${key}=\n${key}=${servers.join(' ')}\n`);
  renameSync(`${file}.new`, file);
}
