/** Makes the graphs, from the machines' own last hour or from the addon `monitoring`. */
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { Graph, Series } from '../views.ts';
import type { Application } from './applications.ts';
import { type LoadSample, sampleSeconds } from './load-history.ts';
import type { Observer } from './observer.ts';

type Source = Pick<Observer, 'queryRange'>;
type Definition = Pick<Graph, 'title' | 'unit'> & { readonly query: string };

const ofMachines = [
  { title: 'CPU', unit: 'share', field: 'processor', query: 'instance:node_cpu_utilisation:rate5m' },
  { title: 'Memory', unit: 'share', field: 'memory', query: 'instance:node_memory_utilisation:ratio' },
  {
    title: 'Disk',
    unit: 'share',
    field: 'disk',
    query:
      '1 - node_filesystem_avail_bytes / node_filesystem_size_bytes{fstype!~"vfat|erofs|squashfs|iso9660|tmpfs"}',
  },
  { title: 'Temperature', unit: 'celsius', field: 'celsius', query: 'node_thermal_zone_temp' },
] as const;

/** The endings of the names of pods, so that the history includes pods that were replaced. */
const podEndings: Readonly<Record<string, string>> = {
  Deployment: '-[b-df-hj-np-tv-z0-9]{5,10}-[a-z0-9]{5}',
  StatefulSet: '-[0-9]+',
  DaemonSet: '-[a-z0-9]{5}',
  CronJob: '-[0-9]+-[a-z0-9]{5}',
};
const maxPoints = 240;

export function recentGraphs(
  histories: ReadonlyMap<string, readonly LoadSample[]>,
  nowSeconds: number,
): Graph[] {
  const graphs = ofMachines.map(({ title, unit, field }) => {
    const series = [...histories].map(([name, samples]): Series => {
      // The latest samples of all machines get the same time, so that the legend has a value of each.
      const latestAge = samples.at(-1)?.ageSeconds ?? 0;
      const timeOf = (age: number) =>
        (Math.floor(nowSeconds / sampleSeconds) - Math.round((age - latestAge) / sampleSeconds)) *
        sampleSeconds;
      const points = samples.flatMap(({ ageSeconds, [field]: value }) =>
        value === null ? [] : [[timeOf(ageSeconds), value] as const],
      );
      return { name, points };
    });
    return { title, unit, stepSeconds: sampleSeconds, series };
  });
  return graphs.filter(isShown);
}

export function machineGraphs(source: Source, hours: number): Promise<Graph[]> {
  const all = ofMachines.map((one) => ({ ...one, query: `max by (instance) (${one.query})` }));
  return queryGraphs(source, all, hours);
}

export function applicationGraphs(source: Source, application: Application, hours: number): Promise<Graph[]> {
  const { kind, namespace, name, pods } = application;
  const literal = (text = '') => text.replace(/[^\w-]/g, '.');
  const earlier = literal(name) + (Object.hasOwn(podEndings, kind) ? podEndings[kind] : '');
  const pattern = [earlier, ...pods.slice(0, 50).map(({ metadata }) => literal(metadata.name))].join('|');
  const sum = (metric: string) =>
    `sum(node_namespace_pod_container:${metric}{namespace=${JSON.stringify(namespace)},pod=~"${pattern}"})`;
  const all = [
    { title: 'CPU', unit: 'cores', query: sum('container_cpu_usage_seconds_total:sum_rate5m') },
    { title: 'Memory', unit: 'bytes', query: sum('container_memory_working_set_bytes') },
  ] as const;
  return queryGraphs(source, all, hours);
}

async function queryGraphs(source: Source, all: readonly Definition[], hours: number): Promise<Graph[]> {
  const stepSeconds = Math.max(60, (hours * 3600) / maxPoints);
  const graphs = all.map(async ({ title, unit, query }) => {
    const answer = await source.queryRange(query, hours * 3600, stepSeconds);
    if (answer === null)
      throw new ApiError(
        'ServiceUnavailable',
        'The addon monitoring does not answer, so there is no history now.',
      );
    const series = (answer.data?.result ?? []).map((one) => ({
      name: one.metric?.instance || 'All pods',
      points: (one.values ?? [])
        .map((point) => point.map(Number) as [number, number])
        .filter(([, value]) => Number.isFinite(value)),
    }));
    return { title, unit, stepSeconds, series };
  });
  return (await Promise.all(graphs)).filter(isShown);
}

/** Virtual machines have no temperature. */
function isShown({ unit, series }: Graph): boolean {
  return unit !== 'celsius' || series.some(({ points }) => points.length > 0);
}
