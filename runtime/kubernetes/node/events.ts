/** Writes events about the pods of this node, and about their containers. */
import type { ApiObject } from '../api/objects/object-bytes.ts';
import type { Pod } from '../api/schemas/generated/types/api-core-v1.ts';
import { type EventsOptions, type EventText, eventRecorder } from '../client/machinery/record-events.ts';
import { roleOf } from './plan/observed.ts';

export interface PodEvent extends Omit<EventText, 'fieldPath'> {
  /** The container that the event is about. Default: the event is about the whole pod. */
  readonly container?: string;
}

export type TellEvent = (pod: Pod, event: PodEvent) => void;

const lists = {
  main: 'containers',
  init: 'initContainers',
  sidecar: 'initContainers',
  ephemeral: 'ephemeralContainers',
};

export function eventTeller(options: Omit<EventsOptions, 'component'>): TellEvent {
  const record = eventRecorder({ ...options, component: 'kubelet' });
  return (pod, { container, ...event }) => {
    const about = { ...pod, kind: 'Pod', apiVersion: 'v1' } as unknown as ApiObject;
    const part =
      container === undefined ? {} : { fieldPath: `spec.${lists[roleOf(pod, container)]}{${container}}` };
    void record(about, { ...event, ...part });
  };
}
