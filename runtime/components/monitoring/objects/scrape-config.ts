/** The targets of VictoriaMetrics. Jobs have the labels that kube-prometheus' dashboards select. Pure. */
import { portLabel, type Settings } from '../names.ts';

const account = '/var/run/secrets/kubernetes.io/serviceaccount';
const withAccount = {
  scheme: 'https',
  bearer_token_file: `${account}/token`,
  tls_config: { ca_file: `${account}/ca.crt` },
};
/** The pages of each node, and their jobs. */
const nodePages = {
  '/metrics': 'kubelet',
  '/metrics/cadvisor': 'kubelet',
  '/metrics/probes': 'kubelet',
  '/metrics/node': 'node-exporter',
  '/metrics/scheduler': 'kube-scheduler',
  '/metrics/controllers': 'kube-controller-manager',
  '/metrics/proxy': 'kube-proxy',
  '/metrics/datastore': 'kube-etcd',
};
/** A generous length of one line, which limits the size of a pod's answer. */
const bytesPerSeries = 400;

export const seriesPerPod = ({ maxSeries }: Settings): number => Math.floor(maxSeries / 5);

export function scrapeConfig(settings: Settings, cluster: string) {
  const { intervalSeconds } = settings;
  return {
    global: {
      scrape_interval: `${intervalSeconds}s`,
      scrape_timeout: `${Math.min(intervalSeconds, 30)}s`,
      external_labels: { cluster },
    },
    scrape_configs: [
      ...Object.entries(nodePages).map(([path, job]) => nodeJob(path, job)),
      apiJob,
      stateJob,
      annotatedJob('pod', settings),
      annotatedJob('service', settings),
    ],
  };
}

const meta = (name: string): string => `__meta_kubernetes_${name.replace(/\W/g, '_')}`;
const keep = (name: string, regex: string) => ({ action: 'keep', source_labels: [meta(name)], regex });
const drop = (name: string, regex: string) => ({ ...keep(name, regex), action: 'drop' });
const copy = (name: string, to: string, regex = '(.+)') => ({
  source_labels: [meta(name)],
  regex,
  target_label: to,
});
const set = (label: string, replacement: string) => ({ target_label: label, replacement });

/** A node has the label only while it serves the pages. */
const eachNode = [
  keep(`node_label_${portLabel}`, '.+'),
  {
    source_labels: ['__address__', meta(`node_label_${portLabel}`)],
    regex: '(.+):\\d+;(.+)',
    ...set('__address__', '$1:$2'),
  },
];

/** These buckets would be most of all series. The remaining ones suffice for the usual objectives. */
const fewerBuckets = [
  'workqueue_work_duration_seconds_bucket;.+',
  'workqueue_queue_duration_seconds_bucket;(1e-.+|0.000.+|1000)',
  'apiserver_(request_duration_seconds|response_sizes|flowcontrol_.+|admission_.+)_bucket;.+',
  'apiserver_request_sli_duration_seconds_bucket;(0.1|0.4|0.6|0.8|1.25|1.5|2|3|4|6|8|10|15|20|45|60)',
].map((regex) => ({ action: 'drop', source_labels: ['__name__', 'le'], regex }));

function nodeJob(path: string, job: string) {
  const ofKubelet = job === 'kubelet' ? [copy('node_name', 'node'), set('metrics_path', path)] : [];
  return {
    ...withAccount,
    job_name: `node${path}`,
    metrics_path: path,
    honor_labels: true,
    kubernetes_sd_configs: [{ role: 'node' }],
    relabel_configs: [...eachNode, set('job', job), ...ofKubelet],
    metric_relabel_configs: fewerBuckets,
  };
}

/** Every node describes all objects, so each copy asks only its own node. */
const stateJob = {
  ...nodeJob('/metrics/state', 'kube-state-metrics'),
  max_scrape_size: '64MiB',
  relabel_configs: [
    ...eachNode,
    keep('node_name', '%{NODE_NAME}'),
    set('job', 'kube-state-metrics'),
    set('instance', 'cluster'),
  ],
};

const apiJob = {
  ...withAccount,
  job_name: 'apiserver',
  kubernetes_sd_configs: [{ role: 'endpointslice' }],
  relabel_configs: [keep('namespace', 'default'), keep('service_name', 'kubernetes')],
  metric_relabel_configs: fewerBuckets,
};

/** Users control these targets. So they get no credential, and cannot choose another host or job. */
function annotatedJob(kind: 'pod' | 'service', settings: Settings) {
  const annotation = (name: string): string => `${kind}_annotation_prometheus.io/${name}`;
  const limit = seriesPerPod(settings);
  return {
    job_name: kind === 'pod' ? 'kubernetes-pods' : 'kubernetes-service-endpoints',
    kubernetes_sd_configs: [{ role: kind === 'pod' ? 'pod' : 'endpointslice' }],
    follow_redirects: false,
    // Pods rarely have a certificate for their address.
    tls_config: { insecure_skip_verify: true },
    // VictoriaMetrics would also mark the end of each refused series, which would use up `maxSeries`.
    no_stale_markers: true,
    sample_limit: limit,
    series_limit: limit,
    max_scrape_size: String(limit * bytesPerSeries),
    relabel_configs: [
      keep(annotation('scrape'), 'true'),
      keep('pod_phase', 'Running'),
      ...(kind === 'service' ? [keep('endpointslice_address_target_kind', 'Pod')] : []),
      set('__port', '80'),
      { source_labels: ['__address__'], regex: '.+:(\\d+)', target_label: '__port' },
      copy(annotation('port'), '__port', '(\\d+)'),
      { source_labels: [meta('pod_ip'), '__port'], separator: ':', target_label: '__address__' },
      { source_labels: [meta('pod_ip'), '__port'], regex: '(.*:.*);(.+)', ...set('__address__', '[$1]:$2') },
      drop('pod_ip', ''),
      copy(annotation('scheme'), '__scheme__', '(https?)'),
      copy(annotation('path'), '__metrics_path__'),
      { action: 'labelmap', regex: `${meta(annotation('param_'))}(.+)`, replacement: '__param_$1' },
      { action: 'labelmap', regex: `${meta(`${kind}_label_`)}(app|app_kubernetes_io_.+)` },
      copy('namespace', 'namespace'),
      copy('pod_name', 'pod'),
      copy('pod_node_name', 'node'),
      copy('service_name', 'service'),
    ],
  };
}
