/**
 * Adds `metrics.k8s.io` to the API, unless an APIService names another server for it. The built-in group has
 * no APIService of its own, because Helm refuses to install metrics-server over an object that it does not
 * own.
 */
import type { Aggregation } from '../../apiserver/aggregation/open-aggregation.ts';
import { readPlainResources } from '../../apiserver/aggregation/plain-resources.ts';
import type { RemoteVersion } from '../../apiserver/aggregation/remote-discovery.ts';
import type { HttpHandler } from '../../apiserver/http/exchange.ts';
import { jsonAnswer } from '../../apiserver/http/plain-answers.ts';
import type { MetricsApiOptions } from './serve-metrics.ts';

const [group, version] = ['metrics.k8s.io', 'v1beta1'];
const prefix = `/apis/${group}/${version}`;
const verbs = ['get', 'list'];

const resourceList = {
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: `${group}/${version}`,
  resources: [
    { name: 'nodes', singularName: '', namespaced: false, kind: 'NodeMetrics', verbs },
    { name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs },
  ],
};

const builtIn: RemoteVersion = {
  service: { group, version, groupPriority: 100, versionPriority: 100, isAvailable: true },
  resources: readPlainResources(resourceList, group, version),
  freshness: 'Current',
  openApiUrl: '',
  swagger: null,
};

export function withMetricsApi<Inner extends Pick<Aggregation, 'serve' | 'versions'>>(
  inner: Inner,
  options: MetricsApiOptions,
): Inner {
  let handler: Promise<HttpHandler> | null = null;
  const serveOwn: HttpHandler = async (request) => {
    if (request.method === 'GET' && request.path.length <= prefix.length + 1)
      return jsonAnswer(200, resourceList);
    handler ??= import('./serve-metrics.ts').then(({ metricsHandler }) => metricsHandler(options));
    return (await handler)(request);
  };
  const serve: Aggregation['serve'] = (request, user) => {
    const isMetrics = request.path === prefix || request.path.startsWith(`${prefix}/`);
    return inner.serve(request, user) ?? (isMetrics ? serveOwn(request) : null);
  };
  const versions = (): readonly RemoteVersion[] => {
    const all = inner.versions();
    const isReplaced = all.some(({ service }) => service.group === group && service.version === version);
    return isReplaced ? all : [...all, builtIn];
  };
  return { ...inner, serve, versions };
}
