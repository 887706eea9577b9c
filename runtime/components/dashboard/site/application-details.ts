/** Describes the pods and events of one application. Pure. */

import { explainOwner } from '../../../kubernetes/api/list-managers.ts';
import { sumInNanos } from '../../../kubernetes/api/quantities.ts';
import type { Event, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { PodMetrics } from '../../../kubernetes/api/schemas/generated/types/metrics-v1beta1.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { fleetInventory, imageInventory, inventoryOf, setIdOf } from '../../manifests/apply/inventory.ts';
import { isReady } from '../../problems/application-problems.ts';
import { explainContainer } from '../../problems/explain-pod.ts';
import type { State } from '../../site-copy/state.ts';
import type { ApplicationDetails, ContainerView, EventView, PodView, Usage } from '../views.ts';
import { type Application, restartsOf } from './applications.ts';

const maxEvents = 30;
const maxMessageCharacters = 1_000;

/**
 * @param metrics the items of a PodMetricsList
 * @param sources the names of the site's sources of manifests
 */
export function describeDetails(
  application: Application,
  events: readonly Event[] | null,
  metrics: readonly PodMetrics[],
  sources: readonly string[],
): ApplicationDetails {
  const usages = new Map(metrics.map((item) => [item.metadata?.name ?? '', usageOf(item)]));
  const inventory = [imageInventory, fleetInventory, ...sources.map(inventoryOf)].find(
    (name) => application.labels[partOfLabel] === setIdOf(name),
  );
  return {
    labels: application.labels,
    owner: inventory && application.kind !== 'Job' ? explainOwner(inventory) : '',
    pods: application.pods.map((pod) => describePod(pod, usages.get(pod.metadata.name ?? '') ?? null)),
    events: events && eventsOf(application, events),
  };
}

function usageOf(item: PodMetrics): Usage {
  const sum = (name: string) =>
    Number(sumInNanos((item.containers ?? []).map((one) => one.usage?.[name] || '0'))) / 1e9;
  return { cores: sum('cpu'), memoryBytes: sum('memory') };
}

function describePod(pod: Pod, usage: Usage | null): PodView {
  const { containers = [], initContainers = [], nodeName = '' } = pod.spec ?? {};
  return {
    name: pod.metadata?.name ?? '',
    state: stateOf(pod),
    node: nodeName,
    restarts: restartsOf(pod),
    created: pod.metadata?.creationTimestamp ?? '',
    containers: [...containers, ...initContainers].map(({ name = '', image = '' }) => ({
      name,
      image,
      ...failureOf(pod, name),
    })),
    usage,
  };
}

function failureOf({ metadata, status = {} }: Pod, name: string): Pick<ContainerView, 'failure'> {
  const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const container = all.find((one) => one.name === name && !one.ready);
  const cause = container && explainContainer(metadata?.name ?? '', container, status.phase);
  return cause?.hasFailed ? { failure: cause.advice } : {};
}

function stateOf(pod: Pod): State {
  const { phase, reason, containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  if (pod.metadata?.deletionTimestamp) return { tone: 'neutral', text: 'Stopping' };
  if (phase === 'Succeeded') return { tone: 'neutral', text: 'Finished' };
  if (phase === 'Failed') return { tone: 'warning', text: reason || 'Failed' };
  if (isReady(pod)) return { tone: 'good', text: 'Ready' };
  const state = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => !ready)?.state;
  const cause = (state?.waiting ?? state?.terminated)?.reason;
  if (cause && !['ContainerCreating', 'PodInitializing'].includes(cause))
    return { tone: 'critical', text: cause };
  return { tone: 'warning', text: phase === 'Running' ? 'Not ready' : 'Pending' };
}

function eventsOf({ kind, name, pods }: Application, events: readonly Event[]): readonly EventView[] {
  const own = new Set([`${kind} ${name}`, ...pods.map(({ metadata }) => `Pod ${metadata.name}`)]);
  // A ReplicaSet or a Job has the events that say why no pod could be created.
  const between = `${kind === 'CronJob' ? 'Job' : 'ReplicaSet'} ${name}`;
  // Times have whole seconds. The order of the writes decides within a second.
  return events
    .toSorted((one, other) => Number(one.metadata?.resourceVersion) - Number(other.metadata?.resourceVersion))
    .map((event) => ({
      isWarning: event.type === 'Warning',
      reason: event.reason ?? '',
      message: (event.message ?? '').slice(0, maxMessageCharacters),
      object: `${event.involvedObject?.kind} ${event.involvedObject?.name}`,
      count: event.series?.count ?? (event.count || 1),
      time: event.series?.lastObservedTime ?? event.lastTimestamp ?? event.metadata?.creationTimestamp ?? '',
    }))
    .filter(({ object }) => own.has(object) || object.replace(/-[^-]+$/, '') === between)
    .sort((one, other) => Date.parse(one.time) - Date.parse(other.time))
    .slice(-maxEvents)
    .reverse();
}
