/** Checks that this machine can run local nodes, because their own errors would come late and be unclear. */
import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { canStartPrivateHosts } from '../../runtime/private-host/private-host.ts';
import { BuildError } from '../build-error.ts';

const controlFile = '/sys/fs/cgroup/cgroup.subtree_control';
const neededControllers = ['cpu', 'memory', 'pids'];
const minFreeMegabytes = 1_000;
/** File systems on which overlayfs cannot keep the changes of containers, by their numbers in statfs(2). */
const unfitFileSystems = new Map([
  [0x794c7630, 'overlayfs'],
  [0x6969, 'NFS'],
  [0xf15f, 'eCryptfs'],
]);

/**
 * @param directory an existing directory on the disk that the cluster will use
 * @throws BuildError with the remedy
 */
export function checkMachine(directory: string): void {
  const problem = findProblem(directory);
  if (problem !== null)
    throw new BuildError(
      'local-cluster',
      `Pods cannot run here: ${problem}\nFor the API without pods, add --api-only.`,
    );
}

function findProblem(directory: string): string | null {
  if (!canStartPrivateHosts())
    return 'root may not create namespaces. If this is a container, start it with --privileged.';
  const enabled = existsSync(controlFile) ? readFileSync(controlFile, 'utf8').split(/\s/) : neededControllers;
  const missing = neededControllers.filter((name) => !enabled.includes(name)).map((name) => `+${name}`);
  if (missing.length > 0)
    return `controllers of cgroups are switched off. If this is a container, start it with --cgroupns=host. Otherwise run: echo ${missing.join(' ')} >${controlFile}`;
  const { type, bavail, bsize } = statfsSync(directory);
  const freeMegabytes = Math.floor((bavail * bsize) / 1e6);
  if (freeMegabytes < minFreeMegabytes)
    return `${directory} has ${freeMegabytes} MB free, and nodes need ${minFreeMegabytes} MB. Free some space, or set XDG_STATE_HOME to a directory on another disk.`;
  const fileSystem = unfitFileSystems.get(type);
  if (fileSystem !== undefined)
    return `${directory} is on ${fileSystem}, which cannot hold containers. Set XDG_STATE_HOME to a directory on a disk or a volume.`;
  return null;
}
