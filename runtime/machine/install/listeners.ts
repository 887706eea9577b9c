/** Finds the programs that listen on a machine's TCP ports. */
import path from 'node:path';
import { namesIn, readLinkOrNull, readOrEmpty } from '../../base/files/optional-files.ts';
import type { Machine } from './machine.ts';
import { installPaths } from './paths.ts';

export interface Listener {
  readonly port: number;
  /** The path of the program; null if it cannot be read. */
  readonly program: string | null;
}

/** The state of a listening socket in `/proc/net/tcp`. */
const listening = '0A';

/** Returns the TCP ports on which programs listen, except for Trivet's own. */
export function findListeners(machine: Machine): readonly Listener[] {
  const sockets = ['tcp', 'tcp6'].flatMap((table) => {
    const lines = readOrEmpty(machine.at(`/proc/net/${table}`))
      .split('\n')
      .slice(1);
    return lines.map((line) => line.trim().split(/\s+/)).filter((words) => words[3] === listening);
  });
  const ports = new Map(
    sockets.map((words) => [Number.parseInt(words[1]?.split(':')[1] ?? '', 16), words[9] ?? '']),
  );
  const owners = findOwners(machine, new Set(ports.values()));
  return [...ports]
    .filter(([, inode]) => !owners.get(inode)?.isOwn)
    .map(([port, inode]) => ({ port, program: owners.get(inode)?.program ?? null }));
}

/** Returns the programs that have these sockets open, by the sockets' inode numbers. */
function findOwners(machine: Machine, inodes: ReadonlySet<string>) {
  const found = new Map<string, { readonly program: string; readonly isOwn: boolean }>();
  // A process can end or close a file at any time.
  for (const process of namesIn(machine.at('/proc')).filter((name) => /^\d+$/.test(name))) {
    const directory = machine.at(`/proc/${process}/fd`);
    for (const descriptor of namesIn(directory)) {
      const [, inode = ''] =
        /^socket:\[(\d+)\]$/.exec(readLinkOrNull(path.join(directory, descriptor)) ?? '') ?? [];
      if (!inodes.has(inode)) continue;
      const program = readLinkOrNull(machine.at(`/proc/${process}/exe`)) ?? '';
      const isIngress = readOrEmpty(machine.at(`/proc/${process}/cgroup`)).includes(
        '/trivet-ingress.service',
      );
      found.set(inode, { program, isOwn: isIngress || program.startsWith(`${installPaths.library}/`) });
    }
  }
  return found;
}
