/**
 * Describes the API's objects as kube-state-metrics does. The objects are listed for each request, so that
 * nothing stays in memory.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { counter, gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric, Sample } from '../../apiserver/metrics/metric-types.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { podSeries } from './pod-series.ts';
import {
  allConditions,
  amountOf,
  amounts,
  info,
  type MeasuredKind,
  measured,
  oneOf,
  type Row,
  type Series,
  secondsOf,
} from './series.ts';
import { workloadSeries } from './workload-series.ts';

/** Other work gets a turn after this many objects. */
const pageSize = 100;

const rolePrefix = 'node-role.kubernetes.io/';

/** The series of nodes, namespaces, Services and volumes. */
const clusterSeries = [
  measured('node', resources.nodes, ({ metadata, spec, status = {} }) => ({
    info: info({
      kernel_version: status.nodeInfo?.kernelVersion,
      os_image: status.nodeInfo?.osImage,
      container_runtime_version: status.nodeInfo?.containerRuntimeVersion,
      kubelet_version: status.nodeInfo?.kubeletVersion,
      pod_cidr: spec?.podCIDR,
      internal_ip: status.addresses?.find(({ type }) => type === 'InternalIP')?.address,
    }),
    role: Object.keys(metadata.labels ?? {}).flatMap((key) =>
      key.startsWith(rolePrefix) ? info({ role: key.slice(rolePrefix.length) }) : [],
    ),
    spec_unschedulable: spec?.unschedulable ?? false,
    spec_taint: spec?.taints?.flatMap(({ key, value, effect }) => info({ key, value, effect })),
    status_capacity: amounts(status.capacity),
    status_allocatable: amounts(status.allocatable),
    status_condition: allConditions(status.conditions),
  })),
  measured('namespace', resources.namespaces, ({ status }) => ({
    status_phase: oneOf('phase', ['Active', 'Terminating'], status?.phase),
  })),
  measured('resourcequota', resources.resourceQuotas, ({ status }) => ({
    '': (['hard', 'used'] as const).flatMap((type) =>
      Object.entries(status?.[type] ?? {}).map(
        ([resource, amount]): Row => [{ resource, type }, amountOf(amount)],
      ),
    ),
  })),
  measured('service', resources.services, ({ spec, status }) => ({
    info: info({ cluster_ip: spec?.clusterIP, external_name: spec?.externalName }),
    spec_type: info({ type: spec?.type }),
    status_load_balancer_ingress: status?.loadBalancer?.ingress?.flatMap(({ ip, hostname }) =>
      info({ ip, hostname }),
    ),
  })),
  measured('persistentvolume', resources.persistentVolumes, ({ spec, status }) => ({
    info: info({ storageclass: spec?.storageClassName }),
    capacity_bytes: amountOf(spec?.capacity?.storage),
    claim_ref: spec?.claimRef && info({ name: spec.claimRef.name, claim_namespace: spec.claimRef.namespace }),
    status_phase: oneOf('phase', ['Pending', 'Available', 'Bound', 'Released', 'Failed'], status?.phase),
  })),
  measured('persistentvolumeclaim', resources.persistentVolumeClaims, ({ spec, status }) => ({
    info: info({ storageclass: spec?.storageClassName, volumename: spec?.volumeName }),
    access_mode: spec?.accessModes?.flatMap((mode) => info({ access_mode: mode })),
    resource_requests_storage_bytes: amountOf(spec?.resources?.requests?.storage),
    status_phase: oneOf('phase', ['Pending', 'Bound', 'Lost'], status?.phase),
  })),
];

/** Rejects if a list fails, because a part of the series would look like deleted objects. */
export async function objectMetrics(client: Pick<ApiClient, 'list'>): Promise<readonly Metric[]> {
  const metrics: Metric[] = [];
  for (const kind of [podSeries, ...workloadSeries, ...clusterSeries]) {
    const byName = new Map<string, Sample[]>();
    let next = '';
    do {
      const page = await client.list({ ...kind.of, namespace: '' }, { limit: pageSize, continue: next });
      for (const object of page.items) addSamples(byName, kind, object);
      next = page.continue;
    } while (next !== '');
    for (const [end, samples] of byName) {
      const help = `For each ${kind.name}: ${end.replaceAll('_', ' ') || 'amounts'}.`;
      metrics.push(
        (end.endsWith('_total') ? counter : gauge)(`kube_${kind.name}${end && `_${end}`}`, help, samples),
      );
    }
  }
  return metrics;
}

function addSamples(byName: Map<string, Sample[]>, kind: MeasuredKind, object: ApiObject): void {
  const { namespace, name, uid, creationTimestamp } = object.metadata;
  // Prometheus itself uses the label `job`.
  const own = {
    namespace,
    [kind.name === 'job' ? 'job_name' : kind.name]: name,
    ...(kind === podSeries && { uid }),
  };
  const series: Series = { created: secondsOf(creationTimestamp), ...kind.seriesOf(object as never) };
  for (const [end, given] of Object.entries(series)) {
    const samples = byName.get(end) ?? [];
    byName.set(end, samples);
    const rows: readonly Row[] = typeof given === 'object' ? given : [[{}, given]];
    for (const [more, value] of rows) {
      if (value === undefined) continue;
      const labels: Record<string, string> = {};
      for (const [key, text] of Object.entries({ ...own, ...more }))
        if (text !== undefined) labels[key] = String(text);
      samples.push({ labels, value: Number(value) });
    }
  }
}
