/** Reads the DNS settings of this machine. */
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import type { Clock } from '../../../base/clock.ts';

/** The settings in a file like /etc/resolv.conf. */
export interface DnsSettings {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  /** For example `ndots:5`. */
  readonly options: readonly string[];
}

export interface NameServer {
  readonly address: string;
  readonly port: number;
}

/** With systemd-resolved, /etc/resolv.conf often names only a local stub, which pods cannot reach. */
const settingsFiles = ['/run/systemd/resolve/resolv.conf', '/etc/resolv.conf'];
const readAgainMilliseconds = 5_000;

/** Reads the first file that names a server. Missing files count as empty. */
export function readMachineDns(files: readonly string[] = settingsFiles): DnsSettings {
  const all = files.map(readSettings);
  return (
    all.find(({ servers }) => servers.length > 0) ?? all[0] ?? { servers: [], searches: [], options: [] }
  );
}

function readSettings(file: string): DnsSettings {
  const lines = readIfExists(file)
    .split('\n')
    .map((line) =>
      line
        .replace(/[#;].*/, '')
        .trim()
        .split(/\s+/),
    );
  const valuesOf = (word: string): readonly string[] =>
    lines.flatMap(([first, ...values]) => (first === word ? values : []));
  // The last of these lines replaces the earlier ones (resolv.conf(5)).
  const [, ...domains] = lines.findLast(([first]) => first === 'search' || first === 'domain') ?? [];
  return {
    servers: valuesOf('nameserver').filter((address) => isIP(address) !== 0),
    // systemd-resolved writes a dot if there are no domains.
    searches: domains.filter((domain) => domain !== '.'),
    options: valuesOf('options'),
  };
}

/**
 * Returns a function that returns the current name servers. The function reads the file at most every 5
 * seconds.
 * @param own the addresses of the cluster's DNS server. They are left out, because that server must not ask
 * itself.
 */
export function followNameServers(
  own: readonly string[],
  clock: Pick<Clock, 'now'>,
): () => readonly NameServer[] {
  let servers: readonly NameServer[] = [];
  let readAtMilliseconds = Number.NEGATIVE_INFINITY;
  return () => {
    if (clock.now() - readAtMilliseconds < readAgainMilliseconds) return servers;
    readAtMilliseconds = clock.now();
    servers = readMachineDns()
      .servers.filter((address) => !own.includes(address))
      .map((address) => ({ address, port: 53 }));
    return servers;
  };
}

function readIfExists(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    // The agent has no capabilities, so it cannot read a private file of another user.
    if (['ENOENT', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return '';
    throw error;
  }
}
