/** Finds the running containers of Compose services among the processes of this computer. */

import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { projectLabel } from '../../../../runtime/kubernetes/api/compose-names.ts';
import { resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import type { ClusterApi } from '../cluster-api.ts';
import { listAll } from '../list-objects.ts';
import type { StalePod } from '../stale-pods.ts';

export interface Container {
  /** The service's name as an object. */
  readonly name: string;
  readonly id: string;
  readonly pod: Pick<StalePod, 'path' | 'uid'>;
}

/** As under Docker, a program gets this long to end. */
const stopMilliseconds = 10_000;

export async function listContainers({ read }: ClusterApi): Promise<readonly Container[]> {
  const pods = await listAll(read, { ...resources.pods, namespace: '', labelSelector: projectLabel });
  return pods
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .flatMap(({ metadata: { namespace, name: podName, uid = '' }, status }) =>
      (status?.containerStatuses ?? []).flatMap(({ name, state, containerID = '' }) =>
        state?.running
          ? {
              name,
              id: containerID.replace(/.*\//, ''),
              pod: { path: `/api/v1/namespaces/${namespace}/pods/${podName}`, uid },
            }
          : [],
      ),
    );
}

/** Returns the oldest process of the container; null if it has ended. */
export function mainProcessOf({ id }: Pick<Container, 'id'>): number | null {
  const read = (pid: string, name: string) =>
    orNull(() => readFileSync(`/proc/${pid}/${name}`, 'utf8')) ?? '';
  const startOf = (pid: string) => Number(read(pid, 'stat').replace(/.*\) /s, '').split(' ')[19] ?? Infinity);
  const own = readdirSync('/proc').filter((pid) => /^\d+$/.test(pid) && read(pid, 'cgroup').includes(id));
  const [first] = own.sort((a, b) => startOf(a) - startOf(b) || Number(a) - Number(b));
  return first === undefined ? null : Number(first);
}

/** The node then starts the container again. */
export async function endContainer(container: Container): Promise<void> {
  const signal = (name: NodeJS.Signals): boolean => {
    const pid = mainProcessOf(container);
    return pid !== null && orNull(() => process.kill(pid, name)) !== null;
  };
  const end = performance.now() + stopMilliseconds;
  if (!signal('SIGTERM')) return;
  while (mainProcessOf(container) !== null && performance.now() < end) await sleep(100);
  signal('SIGKILL');
}
