/** Decides how long a container may take to end before it is killed. Pure. */
import type { Container } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ObservedPod } from './observed.ts';
import type { EndAction } from './plan-end.ts';

const defaultSeconds = 30;
/** The next device that is plugged in may get the same numbers, which this container could still open. */
const maxSecondsWithoutDevice = 5;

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
