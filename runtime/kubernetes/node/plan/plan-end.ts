/**
 * Plans the end of a pod. Its containers end within the pod's grace period. Sidecars end after all other
 * containers, in reverse order. Then the sandbox stops. If the pod was deleted, its containers, files and
 * finally its object in the API are removed. Otherwise only its volumes are removed: the ended containers
 * stay, so that their logs can still be read. Pure.
 */
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { isSidecar, type ObservedContainer, type ObservedPod, roleOf } from './observed.ts';
import { isFinal } from './phase.ts';

export type EndAction =
  | {
      readonly kind: 'endContainer';
      readonly containerId: string;
      readonly name: string;
      readonly cause:
        | 'podEnds'
        | 'probeFailed'
        | 'hookFailed'
        | 'imageChanged'
        | 'resized'
        | 'allRestart'
        | 'asked'
        | 'deviceLost';
      /** Whether the container starts again, whatever its exit code. */
      readonly mustRestart: boolean;
    }
  | { readonly kind: 'stopSandbox'; readonly sandboxId: string }
  | { readonly kind: 'removeSandbox'; readonly sandboxId: string }
  /** Removes a container, but not its log. */
  | { readonly kind: 'removeLayer'; readonly containerId: string }
  | { readonly kind: 'removeVolumes' }
  /** Removes the pod's volumes and directories. */
  | { readonly kind: 'removeFiles' }
  /** Deletes the pod from the API, because nothing of it is left on the node. */
  | { readonly kind: 'removeObject' };

const defaultSeconds = 30;
/** The next device that is plugged in may get the same numbers, which this container could still open. */
const maxSecondsWithoutDevice = 5;

export function planEnd(seen: ObservedPod): readonly EndAction[] {
  const running = seen.containers.filter(({ state }) => state === 'running');
  if (running.length > 0) return endsOf(running, seen.pod);
  const ready = seen.sandboxes.filter(({ isReady }) => isReady);
  if (ready.length > 0) return ready.map(({ id }) => ({ kind: 'stopSandbox', sandboxId: id }));
  // Remove nothing until the API has the final status, because controllers need the result of the pod.
  // But an eviction must free the volumes without a quorum too.
  if (!isFinal(seen.pod.status?.phase))
    return seen.end?.reason === 'Evicted' && seen.hasVolumes ? [{ kind: 'removeVolumes' }] : [];
  if (seen.pod.metadata?.deletionTimestamp === undefined) return planRelief(seen);
  if (seen.sandboxes.length === 0 && !seen.hasFiles) return [{ kind: 'removeObject' }];
  // Remove the sandbox last. If the agent restarts halfway, it finds the sandbox and so knows that this pod
  // still has to be removed.
  return [
    { kind: 'removeFiles' },
    ...seen.sandboxes.map(({ id }) => ({ kind: 'removeSandbox', sandboxId: id }) as const),
  ];
}

/**
 * Frees the disk space of a finished pod, because the pod can stay in the API for weeks. Removes its volumes.
 * If the pod was evicted, also removes its containers with the files that they have written.
 */
function planRelief({ pod, hasVolumes, containers }: ObservedPod): readonly EndAction[] {
  const layers = pod.status?.reason === 'Evicted' ? containers : [];
  return [
    ...layers.map(({ id }) => ({ kind: 'removeLayer', containerId: id }) as const),
    // These come last, because they can wait for a CSI driver.
    ...(hasVolumes ? [{ kind: 'removeVolumes' } as const] : []),
  ];
}

/**
 * Returns a container's position in the end of its pod: 0 for ordinary containers, then the sidecars from
 * last to first. `hooks/end-containers.ts` lets each sidecar wait for the containers before it.
 */
export function endRank({ spec }: Pod, name: string): number {
  const sidecars = (spec?.initContainers ?? []).filter(isSidecar).toReversed();
  return 1 + sidecars.findIndex((one) => one.name === name);
}

/** Plans the ends for `trivet stop` and `restart`. A sidecar, such as a VPN, outlives those that need it. */
export function planAskedEnd(running: readonly ObservedContainer[], pod: Pod): readonly EndAction[] {
  const first = Math.min(...running.map(({ name }) => endRank(pod, name)));
  return running
    .filter(({ name }) => endRank(pod, name) === first)
    .map(({ id, name }) => ({
      kind: 'endContainer',
      containerId: id,
      name,
      cause: 'asked',
      mustRestart: roleOf(pod, name) !== 'ephemeral',
    }));
}

function endsOf(running: readonly ObservedContainer[], pod: Pod): readonly EndAction[] {
  const ordered = running.toSorted((a, b) => endRank(pod, a.name) - endRank(pod, b.name));
  return ordered.map(({ id, name }) => ({
    kind: 'endContainer',
    containerId: id,
    name,
    cause: 'podEnds',
    mustRestart: false,
  }));
}

/** Decides how long a container may take to end before it is killed. Pure. */
export function graceSecondsOf(
  { pod: { metadata, spec }, probes, end }: ObservedPod,
  container: Container | null,
  { containerId, cause }: Extract<EndAction, { readonly kind: 'endContainer' }>,
): number {
  if (cause === 'allRestart') return 0;
  const ofDeletion = cause === 'podEnds' ? metadata?.deletionGracePeriodSeconds : undefined;
  if (cause === 'podEnds' && end?.graceSeconds != null) return end.graceSeconds;
  const { livenessProbe, startupProbe } = container ?? {};
  const probe = probes.get(containerId)?.started === false ? startupProbe : livenessProbe;
  const ofProbe = cause === 'probeFailed' ? probe?.terminationGracePeriodSeconds : undefined;
  const seconds = Number(ofDeletion ?? ofProbe ?? spec?.terminationGracePeriodSeconds ?? defaultSeconds);
  return cause === 'deviceLost' ? Math.min(seconds, maxSecondsWithoutDevice) : seconds;
}
