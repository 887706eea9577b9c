/**
 * Adds `metrics.k8s.io` to the API, unless an APIService names another server for it. The built-in group has
 * no APIService of its own, because Helm refuses to install metrics-server over an object that it does not
 * own.
 */
import type { Aggregation } from '../../apiserver/aggregation/open-aggregation.ts';
import { readPlainResources } from '../../apiserver/aggregation/plain-resources.ts';
import type { RemoteVersion } from '../../apiserver/aggregation/remote-discovery.ts';
import { jsonAnswer } from '../../apiserver/http/plain-answers.ts';
import type { MetricsApiOptions, MetricsHandler } from './serve-metrics.ts';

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
  let handler: Promise<MetricsHandler> | null = null;
  const serveOwn: MetricsHandler = async (request, info) => {
    if (info.kind === 'nonResource' && info.verb === 'get') return jsonAnswer(200, resourceList);
    handler ??= import('./serve-metrics.ts').then(({ metricsHandler }) => metricsHandler(options));
    return (await handler)(request, info);
  };
  const serve: Aggregation['serve'] = (request, user, info) => {
    const isMetrics =
      info.kind === 'resource'
        ? info.group === group && info.version === version
        : [prefix, `${prefix}/`].includes(info.path);
    return inner.serve(request, user, info) ?? (isMetrics ? serveOwn(request, info) : null);
  };
  const versions = (): readonly RemoteVersion[] => {
    const all = inner.versions();
    const isReplaced = all.some(({ service }) => service.group === group && service.version === version);
    return isReplaced ? all : [...all, builtIn];
  };
  return { ...inner, serve, versions };
}
