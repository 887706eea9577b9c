/**
 * Plans the removal of old containers and sandboxes of a running pod. The last two runs of each container
 * stay, because users can still read the log and the exit code of the previous run. A sandbox stays as long
 * as it contains such a run. Pure.
 */
import { newestSandbox, type ObservedPod } from './observed.ts';

export type RemovalAction =
  | { readonly kind: 'removeContainer'; readonly containerId: string }
  | { readonly kind: 'removeSandbox'; readonly sandboxId: string };

const keptRuns = 2;

export function planLeftovers(seen: ObservedPod): readonly RemovalAction[] {
  const newest = newestSandbox(seen);
  const byName = Map.groupBy(seen.containers, ({ name }) => name);
  const old = [...byName.values()].flatMap((runs) =>
    runs.toSorted((a, b) => b.restarts - a.restarts).slice(keptRuns),
  );
  const kept = new Set(seen.containers.filter((one) => !old.includes(one)).map(({ sandboxId }) => sandboxId));
  const sandboxes = seen.sandboxes.filter((one) => one !== newest && !kept.has(one.id));
  const removed = new Set(sandboxes.map(({ id }) => id));
  return [
    // A sandbox is removed together with its containers.
    ...old
      .filter(({ sandboxId }) => !removed.has(sandboxId))
      .map(({ id }) => ({ kind: 'removeContainer', containerId: id }) as const),
    ...sandboxes.map(({ id }) => ({ kind: 'removeSandbox', sandboxId: id }) as const),
  ];
}
