/** Reads one metric from `metrics.k8s.io`, `custom.metrics.k8s.io` or `external.metrics.k8s.io`. */

import { timeoutSignal } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { listAt, objectAt, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import type {
  MetricIdentifier,
  MetricSpec,
  ObjectMetricSource,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { parseDuration } from '../../kubernetes/api/schemas/protobuf/times.ts';
import { canonicalQuantity } from '../../kubernetes/api/schemas/quantity.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import { formatSelector, isEmptySelector } from '../../kubernetes/apiserver/kinds/meta/selection.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { amountOf, failure, type PodSample, type Reading, sum } from './autoscaler.ts';
import type { FindResource } from './find-resource.ts';

export interface MetricScope {
  readonly client: Pick<ApiClient, 'document'>;
  readonly findResource: FindResource;
  readonly namespace: string;
  /** Selects the pods of the target. */
  readonly selector: string;
}

const customGroup = 'custom.metrics.k8s.io';
const limitMilliseconds = 10_000;
/** A node's first rate covers about a second, which is too short to act on. */
const minWindowMilliseconds = 5_000;
/** The message of another server goes into a status, and is cut to this length. */
const maxMessageLength = 500;

export function readMetric(metric: MetricSpec, scope: MetricScope): Promise<Reading> {
  return read(metric, scope).catch((error: unknown) => failure(messageOf(error).slice(0, maxMessageLength)));
}

async function read(metric: MetricSpec, scope: MetricScope): Promise<Reading> {
  const { resource, containerResource, pods, object, external } = metric;
  if (external) {
    const query = { labelSelector: selectorOf(external.metric) };
    return totalOf(await listItems(scope, 'external.metrics.k8s.io', [external.metric.name], query));
  }
  if (object) {
    const path = [...(await pathOfObject(object, scope)), object.metric.name];
    return totalOf(
      await listItems(scope, customGroup, path, { metricLabelSelector: selectorOf(object.metric) }),
    );
  }
  if (!pods)
    return await readResource(
      scope,
      (resource ?? containerResource)?.name ?? '',
      containerResource?.container,
    );
  const query = { labelSelector: scope.selector, metricLabelSelector: selectorOf(pods.metric) };
  const items = await listItems(scope, customGroup, ['pods', '*', pods.metric.name], query);
  const samples = new Map(
    items.map((item) => [stringAt(item, 'describedObject', 'name'), { value: amountIn(item, 'value') }]),
  );
  return { kind: 'pods', samples };
}

async function readResource(scope: MetricScope, resource: string, container?: string): Promise<Reading> {
  const items = await listItems(scope, 'metrics.k8s.io', ['pods'], { labelSelector: scope.selector });
  const partsOf = (item: unknown) =>
    listAt(item, 'containers').filter((one) => !container || stringAt(one, 'name') === container);
  const usable = items.filter((item) => partsOf(item).length > 0);
  if (container && items.length > 0 && usable.length === 0) return failure('no pod runs this container');
  const samples = new Map<string, PodSample>();
  for (const item of usable) {
    const name = stringAt(item, 'metadata', 'name');
    const value = sum(partsOf(item).map((one) => amountIn(objectAt(one, 'usage'), resource)));
    const window = Number(parseDuration(stringAt(item, 'window')) ?? 0n) / 1e6;
    const sinceMilliseconds = Date.parse(stringAt(item, 'timestamp')) - window;
    if (resource !== 'cpu') samples.set(name, { value });
    else if (window === 0 || window >= minWindowMilliseconds) samples.set(name, { value, sinceMilliseconds });
  }
  return { kind: 'pods', samples };
}

async function pathOfObject({ describedObject }: ObjectMetricSource, { findResource }: MetricScope) {
  const { group, resource } = await findResource(describedObject);
  // An autoscaler reads only its own namespace, even if it names another one.
  if (group === '' && resource === 'namespaces') return ['metrics'];
  return [group === '' ? resource : `${resource}.${group}`, describedObject.name];
}

/** Uses the group's preferred version. The fields that are read here are the same in all versions. */
async function listItems(
  { client, namespace }: MetricScope,
  group: string,
  parts: readonly string[],
  query: Readonly<Record<string, string>>,
): Promise<readonly unknown[]> {
  const described = await client.document(`/apis/${group}`, 'application/json').catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.code !== 404) throw error;
    throw new Error(`nothing serves ${group}: install an adapter, such as prometheus-adapter or KEDA`);
  });
  const version = stringAt(described, 'preferredVersion', 'version');
  const path = ['', 'apis', group, version, 'namespaces', namespace, ...parts]
    .map(encodeURIComponent)
    .join('/');
  const signal = timeoutSignal(limitMilliseconds);
  return listAt(await client.document(path, 'application/json', { query, signal }), 'items');
}

function selectorOf({ selector }: MetricIdentifier): string {
  const text = formatSelector(selector);
  if (text === '' && !isEmptySelector(selector))
    throw new Error('metric.selector is not a valid label selector');
  return text;
}

function totalOf(items: readonly unknown[]): Reading {
  if (items.length === 0) return failure("the adapter has no value: check the metric's name and selector");
  return { kind: 'total', value: sum(items.map((item) => amountIn(item, 'value'))) };
}

/** Throws for a missing or invalid amount, because 0 in its place would remove replicas. */
function amountIn(object: unknown, field: string): number {
  const text = String(objectAt(object)[field]);
  const amount = canonicalQuantity(text) === null ? Number.NaN : amountOf(text);
  if (Number.isFinite(amount)) return amount;
  throw new Error(`the answer of the metrics API has no valid "${field}"`);
}
