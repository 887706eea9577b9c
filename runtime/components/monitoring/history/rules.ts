/** The recorded series that kube-prometheus' dashboards read. The expressions are in MetricsQL. Pure. */

export type Rule = readonly [name: string, expression: string];

const ofNode = (name: string, more = ''): string => `node_${name}{job="node-exporter",${more}}`;
const ofState = (name: string, more = ''): string => `kube_${name}{job="kube-state-metrics",${more}}`;
const ofContainer = (name: string): string => `container_${name}{job="kubelet",image!=""}`;
const ofApi = (name: string, more: string): string => `apiserver_request_${name}{job="apiserver",${more}}`;
const rate = (series: string): string => `rate(${series}[5m])`;
const pod = 'cluster,namespace,pod';

function machineRules(): Rule[] {
  const processors = `count(${ofNode('cpu_seconds_total', 'mode="idle"')}) without (cpu,mode)`;
  const seconds = (modes: string) => `sum(${rate(ofNode('cpu_seconds_total', modes))}) without (cpu,mode)`;
  const busy = `${seconds('mode!~"idle|iowait|steal"')} / ${seconds('')}`;
  const available = ofNode('memory_MemAvailable_bytes');
  const devices = { excluding_lo: 'device!="lo"', physical: 'device!~"lo|veth.+|trivet.*"' };
  return [
    ['instance:node_num_cpu:sum', processors],
    ['instance:node_cpu_utilisation:rate5m', busy],
    ['cluster:node_cpu:ratio_rate5m', `avg(${busy}) by (cluster)`],
    ['instance:node_load1_per_cpu:ratio', `${ofNode('load1')} / ${processors}`],
    ['instance:node_memory_utilisation:ratio', `1 - ${available} / ${ofNode('memory_MemTotal_bytes')}`],
    [':node_memory_MemAvailable_bytes:sum', `sum(${available}) by (cluster)`],
    ['instance:node_vmstat_pgmajfault:rate5m', rate(ofNode('vmstat_pgmajfault'))],
    ...['disk_io_time_seconds', 'disk_io_time_weighted_seconds'].map(
      (name): Rule => [`instance_device:node_${name}:rate5m`, rate(ofNode(`${name}_total`))],
    ),
    ...['receive_bytes', 'transmit_bytes', 'receive_drop', 'transmit_drop'].flatMap((name) =>
      Object.entries(devices).map(
        ([suffix, filter]): Rule => [
          `instance:node_network_${name}_${suffix}:rate5m`,
          `sum(${rate(ofNode(`network_${name}_total`, filter))}) without (device)`,
        ],
      ),
    ),
  ];
}

function containerRules(): Rule[] {
  const [prefix, by] = ['node_namespace_pod_container:container', `by (${pod},container,node)`];
  const seconds = ofContainer('cpu_usage_seconds_total');
  return [
    [`${prefix}_cpu_usage_seconds_total:sum_rate5m`, `sum(${rate(seconds)}) ${by}`],
    // Some published dashboards read this one.
    [`${prefix}_cpu_usage_seconds_total:sum_irate`, `sum(irate(${seconds}[5m])) ${by}`],
    ...['working_set_bytes', 'rss', 'cache', 'swap'].map(
      (name): Rule => [`${prefix}_memory_${name}`, `max(${ofContainer(`memory_${name}`)}) without (id,name)`],
    ),
  ];
}

function reservationRules(): Rule[] {
  const unfinished = `${ofState('pod_status_phase', 'phase=~"Pending|Running"')} > 0`;
  return ['cpu', 'memory'].flatMap((resource) =>
    ['pod_container_resource_requests', 'pod_container_resource_limits'].flatMap((name): Rule[] => {
      const active = `${ofState(name, `resource="${resource}"`)} and on (${pod}) (${unfinished})`;
      return [
        [`cluster:namespace:pod_${resource}:active:kube_${name}`, active],
        [`namespace_${resource}:kube_${name}:sum`, `sum(${active}) by (cluster,namespace)`],
      ];
    }),
  );
}

/** A pod's workload is the controller of its controller, or else its controller, or else the pod itself. */
function workloadRule(): Rule {
  const controlled = (kind: string) => ofState(`${kind}_owner`, 'owner_is_controller="true"');
  const named = (series: string) =>
    `label_move(${series},"owner_name","workload","owner_kind","workload_type")`;
  const through = (kind: string, label: string) => {
    const owners = `label_move(${named(controlled(kind.toLowerCase()))},"${label}","owner_name")`;
    return `(${ofState('pod_owner', `owner_kind="${kind}"`)} * on (cluster,namespace,owner_name) group_left (workload,workload_type) ${owners})`;
  };
  const bare = `label_set(label_copy(${ofState('pod_owner')},"pod","workload"),"workload_type","barepod")`;
  const first = [
    through('ReplicaSet', 'replicaset'),
    through('Job', 'job_name'),
    named(controlled('pod')),
    bare,
  ].join(` or on (${pod}) `);
  return [
    'namespace_workload_pod:kube_pod_owner:relabel',
    `group(label_lowercase(${first},"workload_type")) by (${pod},workload,workload_type)`,
  ];
}

/** Kubernetes' objectives: a write or a read of one object takes 1 s, of a namespace 5 s, of all 30 s. */
const verbs = {
  read: {
    filter: 'verb=~"GET|LIST"',
    inTime: ['scope=~"resource|",le="1"', 'scope="namespace",le="5"', 'scope="cluster",le="30"'],
  },
  write: { filter: 'verb=~"POST|PUT|PATCH|APPLY|DELETE"', inTime: ['le="1"'] },
};
const [allRequests, badRequests] = ['verb:apiserver_request:rate5m', 'verb:apiserver_request_bad:rate5m'];

function apiRules(): Rule[] {
  return Object.entries(verbs).flatMap(([verb, { filter, inTime }]) => {
    const of = (name: string, more = '') => rate(ofApi(name, `${filter},${more}`));
    const buckets = (more = '') => of('sli_duration_seconds_bucket', more);
    const total = (...parts: string[]) => `sum(${parts.join(',')}) by (cluster)`;
    const slow = `clamp_min(${total(buckets('le="+Inf"'))} - ${total(...inTime.map((one) => buckets(one)))},0)`;
    // Without this series, a share of errors of 0 would show as missing data.
    const noErrors = `label_set(0 * sum(${of('total')}) by (cluster,resource),"code","500")`;
    const rules: Rule[] = [
      [
        'code_resource:apiserver_request_total:rate5m',
        `sum(${of('total')}) by (cluster,code,resource) or ${noErrors}`,
      ],
      [
        'cluster_quantile:apiserver_request_sli_duration_seconds:histogram_quantile',
        `histogram_quantiles("quantile",0.99,sum(${buckets()}) by (cluster,resource,le))`,
      ],
      [allRequests, total(of('total'))],
      [badRequests, total(slow, of('total', 'code=~"5.."'))],
    ];
    return rules.map(([name, expression]): Rule => [name, `label_set(${expression},"verb","${verb}")`]);
  });
}

/** Reads four recorded series, because a month of all buckets would be too much work for each minute. */
function availabilityRule(): Rule {
  const month = (name: string, by: string) => `sum(sum_over_time(${name}[30d])) by (${by})`;
  const share = (by: string) => `1 - ${month(badRequests, by)} / ${month(allRequests, by)}`;
  return [
    'apiserver_request:availability30d',
    `union(${share('cluster,verb')},label_set(${share('cluster')},"verb","all"))`,
  ];
}

/** Each group is one query. */
export const ruleGroups: readonly (readonly Rule[])[] = [
  machineRules(),
  containerRules(),
  [...reservationRules(), workloadRule()],
  [...apiRules(), availabilityRule()],
];
