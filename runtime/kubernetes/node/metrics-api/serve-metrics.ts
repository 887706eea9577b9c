/**
 * Answers authorized requests for NodeMetrics and PodMetrics. It asks only the nodes that a request concerns.
 */

import { timeOf } from '../../../base/clock.ts';
import { timeoutSignal } from '../../../base/host/time.ts';
import { sharedResults } from '../../../base/shared-results.ts';
import { within } from '../../../base/within.ts';
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import { sumInNanos, writeQuantity } from '../../api/quantities.ts';
import type { NodeMetrics, PodMetrics } from '../../api/schemas/generated/types/metrics-v1beta1.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import type { Registry } from '../../api/schemas/registry.ts';
import { ApiError } from '../../api/status.ts';
import { metadataOnly, writeAnswer } from '../../apiserver/handlers/answer.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import { type AnswerForm, chooseForm } from '../../apiserver/request/accept.ts';
import type { RequestInfo, ResourceRequest } from '../../apiserver/request/request-info.ts';
import { column, name, printer, text } from '../../apiserver/tables/printer.ts';
import { includedObjects, makeTable } from '../../apiserver/tables/table.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { pathOf, resources } from '../../client/object-ref.ts';
import { type NodeUsage, nodeUsageSchema, type Usage } from './usage.ts';

export interface MetricsApiOptions {
  readonly registry: Registry;
  /** A client that may read all pods and nodes, and `nodes/proxy`. */
  readonly client: Pick<ApiClient, 'get' | 'list' | 'document'>;
  readonly isOnline: (nodeName: string) => boolean;
  /** A node that takes longer is left out. Default: 4 s. */
  readonly limitMilliseconds?: number;
}

/** A node's report, or its failure, serves all requests for this long. */
const reuseMilliseconds = 3_000;

export type MetricsHandler = (request: HttpRequest, authorized: RequestInfo) => Promise<HttpAnswer>;

/** Returns null if the node has not measured the object. */
type Describe = (object: ApiObject, report: NodeUsage) => ApiObject | null;

const metricsVersion = 'metrics.k8s.io/v1beta1';

/**
 * The objects NodeMetrics and PodMetrics, and their tables. (k8s.io/metrics/pkg/apis/metrics/v1beta1) Pure.
 */
const describeNode: Describe = (node, report) =>
  report.node && { ...headOf('NodeMetrics', node, report, [report.node]), usage: quantitiesOf(report.node) };

const describePod: Describe = (pod, report) => {
  const all = report.pods[pod.metadata.uid ?? ''];
  if (all === undefined) return null;
  const containers = all.map((one) => ({ name: one.name, usage: quantitiesOf(one) }));
  return { ...headOf('PodMetrics', pod, report, all), containers };
};

const metricsPrinter = printer([
  name,
  column('cpu', (object) => writeQuantity(totalOf(object, 'cpu')), { format: 'quantity' }),
  column('memory', (object) => `${totalOf(object, 'memory') / 10n ** 9n / 1024n}Ki`, { format: 'quantity' }),
  text('Window', 'window'),
]);

export function metricsHandler(options: MetricsApiOptions): MetricsHandler {
  const share = sharedResults<NodeUsage | null>(() => reuseMilliseconds);
  const measure = async (object: PodObject, isNode: boolean): Promise<ApiObject | null> => {
    const node = isNode ? (object.metadata.name ?? '') : (object.spec?.nodeName ?? '');
    if (node === '' || !options.isOnline(node)) return null;
    const report = await share(node, () => askNode(options, node));
    return report && (isNode ? describeNode : describePod)(object, report);
  };
  return async (request, authorized) => {
    const info = validateRequest(authorized);
    const form = chooseForm(request.headers.accept, {
      encodings: ['json', 'yaml'],
      transformations: ['Table', info.verb === 'get' ? 'PartialObjectMetadata' : 'PartialObjectMetadataList'],
    });
    if (form === null)
      throw new ApiError(
        'NotAcceptable',
        'only the following media types are accepted: application/json, application/yaml',
      );
    const objects = await findObjects(options, info, request.query);
    const measured = await Promise.all(objects.map((object) => measure(object, info.resource === 'nodes')));
    const items = measured.filter((one) => one !== null);
    if (info.verb === 'get' && items.length === 0) throw notMeasured(info);
    const body = writeAnswer(
      documentOf(items, info, form, request.query) as JsonObject,
      options.registry,
      form,
    );
    return { code: 200, headers: { 'content-type': form.mediaType }, body };
  };
}

/** Returns null if the node does not answer, or runs a version without this page. */
function askNode({ client, limitMilliseconds = 4_000 }: MetricsApiOptions, name: string) {
  const path = `${pathOf(resources.nodes, { namespace: '', name, subresource: 'proxy' })}/stats/usage`;
  const asking = client.document(path, 'application/json', {
    signal: timeoutSignal(limitMilliseconds),
  });
  return within(limitMilliseconds, asking.then(nodeUsageSchema.parse)).catch(() => null);
}

function validateRequest(info: RequestInfo): ResourceRequest {
  if (info.kind !== 'resource' || !exists(info))
    throw new ApiError('NotFound', 'the server could not find the requested resource', {});
  if (info.verb === 'get' || info.verb === 'list') return info;
  throw new ApiError('MethodNotAllowed', `metrics support only get and list, not ${info.verb}`, {});
}

function exists({ resource, subresource, namespace, verb }: ResourceRequest): boolean {
  if (subresource !== '') return false;
  return resource === 'pods' ? namespace !== '' || verb !== 'get' : resource === 'nodes' && namespace === '';
}

async function findObjects(
  { client }: MetricsApiOptions,
  { verb, resource, namespace, name }: ResourceRequest,
  query: URLSearchParams,
): Promise<readonly ApiObject[]> {
  const of = { group: '', version: 'v1', resource, namespace };
  if (verb === 'get') return [await client.get({ ...of, name })];
  const labelSelector = query.get('labelSelector') ?? '';
  return (await client.list({ ...of, labelSelector, fieldSelector: query.get('fieldSelector') ?? '' })).items;
}

function notMeasured({ group, resource, name }: ResourceRequest): ApiError {
  const subject = resource === 'pods' ? 'no container of the pod runs, or its node' : 'the node';
  const why = `${subject} is offline or needs an update`;
  return new ApiError('NotFound', `there are no metrics for "${name}": ${why}`, {
    name,
    group,
    kind: resource,
  });
}

function documentOf(
  items: readonly ApiObject[],
  { verb, resource }: ResourceRequest,
  { as }: AnswerForm,
  query: URLSearchParams,
): unknown {
  if (as === 'Table') {
    const includeObject = includedObjects.find((one) => one === query.get('includeObject')) ?? 'Metadata';
    return makeTable(metricsPrinter, items, {}, { includeObject, withColumns: true, nowMilliseconds: 0 });
  }
  const shown = as === null ? items : items.map(metadataOnly);
  if (verb === 'get') return shown[0];
  const kind = as ?? (resource === 'nodes' ? 'NodeMetricsList' : 'PodMetricsList');
  return { kind, apiVersion: as === null ? metricsVersion : 'meta.k8s.io/v1', metadata: {}, items: shown };
}

function headOf(
  kind: string,
  { metadata }: ApiObject,
  report: NodeUsage,
  parts: readonly Usage[],
): ApiObject {
  const { name = '', namespace, labels } = metadata;
  const timestamp = timeOf(report.timeMilliseconds);
  return {
    kind,
    apiVersion: metricsVersion,
    metadata: {
      name,
      ...(namespace && { namespace }),
      creationTimestamp: timestamp,
      ...(labels && { labels }),
    },
    timestamp,
    window: `${Math.min(...parts.map((one) => one.windowMilliseconds)) / 1000}s`,
  };
}

/** Always in these units, because some clients know no others. */
function quantitiesOf({ nanocores, memoryBytes }: Usage) {
  return { cpu: nanocores === 0 ? '0' : `${nanocores}n`, memory: `${Math.round(memoryBytes / 1024)}Ki` };
}

function totalOf(object: unknown, resource: string): bigint {
  const { usage, containers = [] } = object as Partial<NodeMetrics> & Pick<Partial<PodMetrics>, 'containers'>;
  return sumInNanos([{ usage }, ...containers].map((one) => one.usage?.[resource] ?? ''));
}
