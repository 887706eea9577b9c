import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { formatMetrics, type MetricPage } from '../../apiserver/metrics/metric-page.ts';
import { linkOf } from '../../network/policies/peers.ts';
import type { ObservedContainer } from '../plan/observed.ts';
import { CpuRates } from './cpu-rates.ts';
import { openNodeStats } from './node-stats.ts';
import { PodRecords, type StatsSources } from './pod-records.ts';
import { SlowReadings } from './slow-readings.ts';

const directory = import.meta.dirname;
const pod = {
  metadata: { namespace: 'd', name: 'web', uid: '1' },
  spec: {
    containers: [{ name: 'main', resources: { limits: { memory: '1000' } } }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'till' } }],
  },
};
const groups = ['', '/kubepods/burstable/pod1', '/kubepods/burstable/pod1/c1'];
/** `*` stands for each group. Both versions describe the same use. */
const cgroupFiles = {
  v2: {
    '*/cgroup.controllers': 'cpu',
    '*/cpu.stat': 'usage_usec 2500000\nnr_periods 9\nthrottled_usec 500000',
    '*/memory.stat': 'anon 400\nfile 500\ninactive_file 200',
    '/kubepods/burstable/pod1/c1/memory.current': '900',
    '*/io.stat': '7:0 179:0 rbytes=1 wbytes=4096 rios=3 wios=4 dbytes=0',
  },
  v1: {
    '/cpuacct*/cpuacct.usage': '2500000000',
    '/cpu*/cpu.stat': 'nr_periods 9\nthrottled_time 500000000',
    '/memory*/memory.stat': 'inactive_file 1\ntotal_rss 400\ntotal_inactive_file 200',
    '/memory*/memory.usage_in_bytes': '900',
    '/blkio*/blkio.throttle.io_service_bytes_recursive': '179:0 Read 1\n179:0 Write 4096\nTotal 4097',
  },
};
const machineFiles = {
  '/proc/stat': 'cpu  1 2 3 4 5 6 7 8\ncpu0 1 2 3 450 5 6 7 8\nbtime 60',
  '/proc/meminfo': 'MemTotal: 4 kB\nActive(anon):  2 kB\nHugePages_Free: 3',
  '/proc/net/dev': `a\nb\n  end0:1 2 3 4 0 0 0 0 5 6 7 8\n${linkOf('s1')}: 11 0 0 0 0 0 0 0 22 0 0 0`,
  '/proc/net/snmp': 'Tcp: InSegs OutSegs\nTcp: 7 8\n',
  '/proc/diskstats': '179 0 mmcblk0 0 0 0 0 0 0 10\n179 4 mmcblk0p4 0 0 0 0 0 0 6',
  '/proc/self/mountinfo':
    '1 0 179:4 / / ro shared:1 - ext4 /dev/mmcblk0p4 rw\n2 1 179:4 /a /b rw - ext4 /dev/mmcblk0p4 rw\n3 1 8:1 / /no\\040disk rw - ext4 /dev/sda1 ro',
  '/sys/block/mmcblk0/size': '1',
  '/sys/fs/ext4/mmcblk0p4/lifetime_write_kbytes': '5',
  '/sys/class/thermal/thermal_zone0/temp': '48500',
  '/sys/class/hwmon/hwmon1/in0_lcrit_alarm': '1',
};

function open(version: keyof typeof cgroupFiles) {
  const texts = new Map(Object.entries(machineFiles));
  for (const [file, text] of Object.entries(cgroupFiles[version]))
    for (const group of groups) texts.set(`/sys/fs/cgroup${file.replace('*', group)}`, text);
  const list = (folder: string) =>
    [...texts.keys()].flatMap((file) => file.split(`${folder}/`)[1]?.split('/')[0] ?? []);
  const clock = fakeClock();
  const records = new PodRecords(clock.now, () => {});
  const run = {
    id: 'c1',
    name: 'main',
    state: 'running',
    image: 'web:1',
    startedMs: 5_000,
  } as ObservedContainer;
  records.put({
    pod,
    sandboxes: [{ id: 's1', attempt: 0, isReady: true, addresses: [] }],
    containers: [run],
  });
  const down = () => Promise.reject(new Error('the engine is down'));
  const sources: StatsSources = {
    records,
    workMetrics: [],
    volumesOf: () => new Map([['data', { kind: 'path', path: `${directory}/machine`, isReadOnly: false }]]),
    allocatable: () => ({}),
    engine: { listContainerStats: down, imageFsInfo: down },
    directories: { pods: directory, logs: directory, kubelet: directory },
    ask: async () => ({ bytes: 77, files: 2 }),
  };
  const options = { nodeName: () => 'n1', dataDirectory: directory, sources: () => sources, clock };
  return { ...openNodeStats(options, { read: (file) => texts.get(file) ?? '', list }), clock, records };
}

async function textOf(page: MetricPage): Promise<string> {
  return (await formatMetrics(await page())).join('');
}

for (const version of ['v2', 'v1'] as const)
  t.test(`all pages show the counters of cgroups ${version}, also without the engine`, async (t) => {
    const { metrics, documents, clock } = open(version);
    const resource = await textOf(metrics.resource);
    t.match(
      resource,
      `container_cpu_usage_seconds_total{container="main",namespace="d",pod="web"} 2.5 ${clock.wallNow()}\n`,
    );
    t.match(resource, '\nnode_memory_working_set_bytes 700 ');
    const cadvisor = await textOf(metrics.cadvisor);
    t.match(cadvisor, /^container_cpu_cfs_throttled_seconds_total\{container="main".*image="web:1".* 0.5$/m);
    t.match(cadvisor, /^container_fs_writes_bytes_total\{container="main".*"\/dev\/mmcblk0"\} 4096$/m);
    t.match(cadvisor, /^container_network_receive_bytes_total\{.*pod="web",interface="eth0"\} 22$/m);
    t.match(await textOf(metrics.kubelet), 'used_bytes{namespace="d",persistentvolumeclaim="till"} 77\n');
    const [summary] = await Promise.all([documents.summary(), clock.advance(1_000)]);
    t.hasStrict(summary.pods[0], {
      containers: [
        { cpu: { usageNanoCores: 0 }, memory: { workingSetBytes: 700, rssBytes: 400, availableBytes: 300 } },
      ],
      network: { name: 'eth0', txBytes: 11 },
      volume: [{ pvcRef: { name: 'till' }, inodesUsed: 2 }],
    });
    t.has((await documents.usage()).pods, { 1: [{ name: 'main', memoryBytes: 700 }] });
  });

t.test("the machine's page has the node exporter's names and units", async (t) => {
  const text = await textOf(open('v2').metrics.node);
  for (const line of [
    'node_cpu_seconds_total{cpu="0",mode="idle"} 4.5',
    'node_memory_Active_anon_bytes 2048',
    'node_memory_HugePages_Free 3',
    'node_network_transmit_drop_total{device="end0"} 8',
    'node_netstat_Tcp_OutSegs 8',
    'node_disk_written_bytes_total{device="mmcblk0"} 5120',
    'node_filesystem_readonly{device="/dev/mmcblk0p4",fstype="ext4",mountpoint="/"} 0',
    'node_filesystem_device_error{device="/dev/sda1",fstype="ext4",mountpoint="/no disk"} 1',
    'node_thermal_zone_temp{zone="0",type=""} 48.5',
    'node_hwmon_in_lcrit_alarm_volts{chip="hwmon1",sensor="in0"} 1',
    'trivet_data_written_bytes_total 3072',
    'trivet_data_lifetime_written_bytes 5120',
  ])
    t.match(text, `\n${line}\n`, line);
  t.notMatch(text, /NaN|undefined|node_load1|device="pod|"mmcblk0p4"|"\/b"/);
});

t.test('the series of probes end with their pod', async (t) => {
  const { metrics, records } = open('v2');
  records.countProbe({ pod, container: 'main', kind: 'Liveness', result: 'failed', seconds: 1 });
  t.match(await textOf(metrics.probes), 'probe_type="Liveness",pod_uid="1",result="failed"} 1\n');
  records.forget('1');
  t.equal(await textOf(metrics.probes), '');
});

t.test(
  'CpuRates keeps its window under frequent requests, and starts again after a gap or a reset',
  async (t) => {
    const rates = new CpuRates();
    const at = (seconds: number, used: number) =>
      rates.update(new Map([['a', used * 1e9]]), seconds * 1000).get('a');
    t.equal(at(0, 0), undefined);
    for (let second = 1; second < 30; second += 1) at(second, second / 2);
    t.same(at(30, 15), { nanocores: 5e8, windowMilliseconds: 14_000 });
    t.equal(at(500, 20), undefined);
    t.equal(at(515, 1), undefined);
    t.same(at(530, 16), { nanocores: 1e9, windowMilliseconds: 15_000 });
  },
);

t.test('SlowReadings repeats a long measurement rarely, and answers meanwhile', async (t) => {
  const clock = fakeClock();
  const readings = new SlowReadings<number>(clock.now);
  let count = 0;
  const hang = () => new Promise<number>(() => void ++count);
  t.equal(await readings.get('a', () => clock.advance(10_000).then(() => 7)), 7);
  for (const expected of [0, 1, 1]) {
    await clock.advance(300_000);
    t.same([await readings.get('a', hang), count], [7, expected]);
  }
});
