/**
 * The configuration and the rules of the addon `monitoring`, with the real programs but without a cluster.
 */

import { gzipSync } from 'node:zlib';
import t from 'tap';
import { realClock } from '../../base/clock.ts';
import { type AskCopy, query } from '../../components/monitoring/history/ask-copy.ts';
import {
  CopyKeeper,
  type KeeperOptions,
  recordRules,
} from '../../components/monitoring/history/copy-keeper.ts';
import { readHealth } from '../../components/monitoring/history/read-health.ts';
import { keyHeader } from '../../components/monitoring/names.ts';
import { storeCommand } from '../../components/monitoring/objects/programs.ts';
import { planSender } from '../../components/monitoring/objects/remote-write.ts';
import { scrapeConfig } from '../../components/monitoring/objects/scrape-config.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { until } from '../../testing/until.ts';
import { serve, startCopy } from './testing/monitoring-programs.ts';

t.setTimeout(600_000);

const settings = { ...addonSettings({ addons: {} }, 'monitoring'), intervalSeconds: 5 };
const store = storeCommand(settings, 1e7);
const noTargets = { 'scrape.json': '{}' };

function openKeeper(ask: AskCopy, more: Partial<KeeperOptions> = {}) {
  const keeper = new CopyKeeper({
    ask,
    node: 'one',
    hasSender: false,
    shorten: async () => {},
    isOnline: () => true,
    clock: realClock,
    ...more,
  });
  return async (own = settings) => {
    await keeper.check(own, own.retentionDays);
    return keeper.problems.join('\n');
  };
}

async function insert(ask: AskCopy, lines: readonly string[]): Promise<void> {
  await ask('/api/v1/import/prometheus', lines.join('\n'));
  await ask('/internal/force_flush');
}

t.test('a copy only reads without its key', async (t) => {
  const { url } = await startCopy(t, [store], noTargets);
  const grafanasTest = await fetch(`${url}/api/v1/query`, {
    method: 'POST',
    body: new URLSearchParams('query=1%2B1&time=4'),
  });
  t.match(await grafanasTest.text(), '[4,"2"]');
  for (const page of [
    '/api/v1/import/prometheus',
    '/api/v1/write',
    '/api/v1/admin/tsdb/delete_series?match[]=up',
    '/snapshot/create',
    '/flags',
    '/config',
    '/-/reload',
  ])
    for (const headers of [{}, { [keyHeader]: 'wrong' }])
      t.match(
        await (await fetch(url + page, { method: 'POST', headers })).text(),
        /missing route|Unauthorized|missing 'Auth/,
        page,
      );
});

t.test('the rules compute load, workloads and availability', async (t) => {
  const { ask } = await startCopy(t, [store], noTargets);
  const now = Date.now();
  const series = (name: string, perSecond: number) =>
    Array.from(
      { length: 60 },
      (_, step) => `${name} ${1 + step * 10 * perSecond} ${now + (step - 45) * 10_000}`,
    );
  const owner = (kind: string, own: string, by: string, name: string) =>
    series(
      `kube_${kind}_owner{job="kube-state-metrics",${own},owner_kind="${by}",owner_name="${name}",owner_is_controller="${by !== ''}"}`,
      0,
    );
  const api = 'job="apiserver",verb="GET",scope="resource"';
  await insert(ask, [
    ...series('node_cpu_seconds_total{job="node-exporter",mode="idle"}', 0.75),
    ...series('node_cpu_seconds_total{job="node-exporter",mode="user"}', 0.25),
    ...owner('pod', 'pod="a"', 'ReplicaSet', 'web-1'),
    ...owner('pod', 'pod="a2"', 'ReplicaSet', 'web-1'),
    ...owner('replicaset', 'replicaset="web-1"', 'Deployment', 'web'),
    ...owner('pod', 'pod="b"', 'StatefulSet', 'db'),
    ...owner('pod', 'pod="c"', '', ''),
    ...series(`apiserver_request_total{${api},code="200"}`, 9),
    ...series(`apiserver_request_total{${api},code="500"}`, 1),
    ...series(`apiserver_request_sli_duration_seconds_bucket{${api},le="1"}`, 8),
    ...series(`apiserver_request_sli_duration_seconds_bucket{${api},le="+Inf"}`, 10),
  ]);
  const value = async (name: string) => (await query(ask, `round(${name},0.01)`))[0]?.value[1];
  const availability = await until('all rules are recorded', async () => {
    await recordRules(ask);
    return value('apiserver_request:availability30d{verb="all"}');
  });
  t.equal(availability, '0.7');
  t.equal(await value('instance:node_cpu_utilisation:rate5m'), '0.25');
  const workloads = await query(ask, 'namespace_workload_pod:kube_pod_owner:relabel');
  t.same(workloads.map(({ metric }) => `${metric.pod} ${metric.workload_type} ${metric.workload}`).sort(), [
    'a deployment web',
    'a2 deployment web',
    'b statefulset db',
    'c barepod c',
  ]);
});

t.test('pods with too many series are named, and the others are stored and sent', async (t) => {
  const lines = (length: number) => Array.from({ length }, (_, index) => `many{n="${index}"} 1\n`).join('');
  const pages: Record<string, Buffer> = {
    '/good': gzipSync('visits{job="kubelet"} 7\n'),
    '/large': gzipSync(lines(10_001)),
    '/million': gzipSync(lines(1e6)),
  };
  const logins = new Set<string | undefined>();
  let status = 204;
  const { port } = await serve(t, ({ url = '', headers }, response) => {
    if (url !== '/write')
      return response.writeHead(pages[url] ? 200 : 404, { 'content-encoding': 'gzip' }).end(pages[url]);
    logins.add(headers.authorization);
    return response.writeHead(status).end();
  });
  const targets = ['good', 'large', 'million', 'wrong'].map((name) => {
    const pod = {
      name,
      ip: '127.0.0.1',
      phase: 'Running',
      annotation_prometheus_io_scrape: 'true',
      annotation_prometheus_io_port: `${port}`,
      annotation_prometheus_io_path: `/${name}`,
    };
    const labels = Object.entries(pod).map(([key, text]) => [`__meta_kubernetes_pod_${key}`, text]);
    return {
      targets: ['127.0.0.1'],
      labels: { ...Object.fromEntries(labels), __meta_kubernetes_namespace: 'shop' },
    };
  });
  const config = scrapeConfig(settings, 'site');
  const job = config.scrape_configs.find(({ job_name }) => job_name === 'kubernetes-pods');
  const remote = { ...settings, remoteWrite: `http://127.0.0.1:${port}/write`, remoteWriteSecret: 's' };
  const sender = planSender(remote, { data: { username: btoa('site'), password: btoa('word') } })!;
  const { ask } = await startCopy(t, [store, sender.command], {
    ...sender.files,
    password: 'word\n',
    'scrape.json': JSON.stringify({
      ...config,
      scrape_configs: [{ ...job, kubernetes_sd_configs: [], static_configs: targets }],
    }),
  });
  t.match(await until('the good pod is stored', async () => (await query(ask, 'visits'))[0]), {
    metric: { job: 'kubernetes-pods', namespace: 'shop', pod: 'good', cluster: 'site' },
  });
  const check = openKeeper(ask, { hasSender: true });
  await until('three pods are reported', async () => (await check(remote)).split('\n').length === 3);
  t.match(
    await check(remote),
    /shop\/large are dropped.*10000 series.*\n.*shop\/million are dropped.*\n.*shop\/wrong .*status 404/,
  );
  t.same(await query(ask, 'many'), []);
  await until(
    'samples are sent',
    async () =>
      /vm_promscrape_scraped_samples_sum [1-9]/.test(await ask('/sender/metrics')) && logins.size > 0,
  );
  t.same([...logins], [`Basic ${btoa('site:word')}`]);
  // The end of a refused answer must not use up the limit of all series either.
  pages['/large'] = gzipSync(lines(100_000));
  await until(
    'the larger answer is refused',
    async () => (await query(ask, 'scrape_samples_scraped{pod="large"} > 10001'))[0],
  );
  pages['/large'] = pages['/million'] = pages['/good']!;
  await until('the pods have recovered', async () => (await query(ask, 'count(visits) == 3'))[0]);
  t.match(await ask('/metrics'), /^vm_hourly_series_limit_current_series \d\d$/m);
  status = 503;
  await until('the receiver is reported', async () =>
    (await check(remote)).includes('cannot be sent to 127.0.0.1'),
  );
});

t.test('a full disk is reported, and queries still work', async (t) => {
  const { ask } = await startCopy(t, [storeCommand(settings, 1e15)], noTargets);
  t.match(await openKeeper(ask)(), /^The metrics history on one stores nothing new.*$/);
});

t.test('a wrong clock is reported for an hour, and a large history is shortened', async (t) => {
  const { ask } = await startCopy(t, [store], noTargets);
  let [minutes, error] = [0, 86_400_000];
  const shortened: number[] = [];
  const clock = { ...realClock, now: () => minutes * 60_000, wallNow: () => Date.now() + error };
  const check = openKeeper(ask, { clock, shorten: async (days) => void shortened.push(days) });
  t.match(await check(), 'clock was wrong or has jumped');
  [minutes, error] = [61, 0];
  t.equal(await check(), '');

  await insert(ask, [`up{job="apiserver"} 1 ${Date.now() - 8.5 * 86_400_000}`]);
  await until('the history has a size', async () => (await readHealth(ask, false)).sizeBytes > 0);
  const tiny = { ...settings, maxMegabytes: 0 };
  await check(tiny);
  t.same(shortened, [], 'a merge comes first');
  minutes += 11;
  await until(
    'the sample is found',
    async () => (await query(ask, 'last_over_time(up{job="apiserver"}[15d])'))[0],
  );
  await check(tiny);
  t.same(shortened, [6]);
});
