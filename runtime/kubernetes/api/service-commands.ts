/**
 * The labels and annotations by which `trivet stop`, `restart` and `run` reach the controllers and the nodes
 * (docs/decisions/releases.md). Pure.
 */
import type { Pod } from './schemas/generated/types/api-core-v1.ts';

/** A workload with this label gets no new pod, and a pod with it runs no container. */
export const stoppedLabel = 'trivet/stopped';
export const stoppedReason = 'Stopped';
/** Lists the IDs of a pod's containers. They end, and the pod begins again with its first init container. */
export const restartAnnotation = 'trivet/restart';
/** On the Job and the pod of `trivet run`, with the name of the container. No Service leads to that pod. */
export const oneOffLabel = 'trivet/one-off';
/** In such a container, this copy of `pause` holds the program back until the client has attached. */
export const gateProgram = '/.trivet/gate/pause';

type Described = Pick<Pod, 'metadata'>;

export function isStopped({ metadata }: Described): boolean {
  return metadata?.labels?.[stoppedLabel] === 'true';
}

export function isAskedToRestart({ metadata }: Described, containerId: string): boolean {
  return metadata?.annotations?.[restartAnnotation]?.split(',').includes(containerId) === true;
}

export function oneOffContainerOf({ metadata }: Described): string | undefined {
  return metadata?.labels?.[oneOffLabel];
}
