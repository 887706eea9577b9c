/**
 * Finds out whether a host forwards packets for purposes of its own. The kernel's setting cannot tell,
 * because Trivet switches it on too.
 */

import path from 'node:path';
import { namesIn, readOrEmpty } from '../../base/files/optional-files.ts';
import type { Machine } from './machine.ts';
import { readRecordOrNull } from './record.ts';

const settings = {
  ipv4: ['net/ipv4/ip_forward', 'net/ipv4/conf/all/forwarding'],
  ipv6: ['net/ipv6/conf/all/forwarding'],
} as const;
type Family = keyof typeof settings;

/** A file hides those with its name in the earlier directories (sysctl.d(5)). */
const directories = ['/usr/lib/sysctl.d', '/usr/local/lib/sysctl.d', '/run/sysctl.d', '/etc/sysctl.d'];
const lastFiles = ['/etc/sysctl.conf', '/etc/ufw/sysctl.conf'];

/** Returns the families that were forwarded before the installation, or that the host's files switch on. */
export function readOwnForwarding(machine: Pick<Machine, 'at'> = { at: (file) => file }): readonly Family[] {
  const before = readRecordOrNull(machine)?.kernelSettings ?? {};
  const configured = readSysctls(machine);
  return (['ipv4', 'ipv6'] as const).filter((family) => {
    const names: readonly string[] = settings[family];
    const latest = configured.findLast(([name]) => names.includes(name))?.[1];
    return [latest, ...names.map((name) => before[name])].some((value) => Number(value) > 0);
  });
}

/** Returns names and values in the order in which they are applied. */
function readSysctls(machine: Pick<Machine, 'at'>): readonly (readonly [string, string])[] {
  const found = directories.flatMap((directory) => filesIn(machine.at(directory)));
  const byName = new Map(found.map((file) => [path.basename(file), file]));
  const files = [...byName.keys()].sort().map((name) => byName.get(name)!);
  return [...files, ...lastFiles.map((file) => machine.at(file))].flatMap((file) =>
    [...readOrEmpty(file).matchAll(/^[ \t]*-?(net[\w./]+)[ \t]*=[ \t]*(\d+)/gm)].map(
      ([, name = '', value = '']) => [name.replaceAll('.', '/'), value] as const,
    ),
  );
}

function filesIn(directory: string): readonly string[] {
  return namesIn(directory).flatMap((name) => (name.endsWith('.conf') ? path.join(directory, name) : []));
}
