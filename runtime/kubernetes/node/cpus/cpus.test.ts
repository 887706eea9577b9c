import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { groupsFor } from '../container/pod-groups.ts';
import { exclusiveCpusOf, resourcesOf } from '../container/resources.ts';
import { PodSizes } from '../resize/pod-sizes.ts';
import { ExclusiveCpus } from './exclusive-cpus.ts';
import { pickCpus, wantedCpus } from './plan-cpus.ts';
import { type CpuLayout, readCpuLayout, reservedCpusFile } from './reserved-cpus.ts';

const uidOf = (number: number): string => `0000000${number}-0000-0000-0000-000000000000`;

function containerOf(name: string, cpu: string) {
  return { name, resources: { limits: { cpu, memory: '1Gi' }, requests: { cpu, memory: '1Gi' } } };
}

function podOf(number: number, cpus: Readonly<Record<string, string>>) {
  const containers = Object.entries(cpus).map(([name, cpu]) => containerOf(name, cpu));
  return { metadata: { uid: uidOf(number) }, spec: { containers } };
}

const fourCpus: CpuLayout = { all: [0, 1, 2, 3], cores: [[1], [2], [3]] };

function openMachine(t: Test) {
  const directory = t.testdir();
  const pods = path.join(directory, 'pods');
  const cpusets = new Map<string, string | undefined>();
  const lines: string[] = [];
  const startAgent = (layout = fourCpus) =>
    new ExclusiveCpus({
      layout,
      directories: { pods, logs: directory, kubelet: path.join(directory, 'kubelet') },
      log: createLog((line) => lines.push(JSON.stringify(line))),
      listGroups: () => [...cpusets.keys()],
      ask: async (request) => {
        if (request.operation === 'makeCgroup')
          cpusets.set(path.basename(request.path), request.settings?.['cpuset.cpus']);
        return {};
      },
    });
  const start = (agent: ExclusiveCpus, pod: Pod): Promise<void> => {
    mkdirSync(path.join(pods, pod.metadata!.uid!), { recursive: true });
    cpusets.set(`pod${pod.metadata!.uid}`, undefined);
    return agent.prepare(pod);
  };
  return { directory, pods, cpusets, lines, startAgent, start };
}

t.test('readCpuLayout groups the CPUs that are not reserved by their cores', async (t) => {
  const siblings = ['0,2', '1,3', '0,2', '1,3'];
  const read = (reserved: string) => (file: string) =>
    file === reservedCpusFile ? reserved : (siblings[Number(/cpu(\d)/.exec(file)?.[1])] ?? '0-3\n');
  t.strictSame(readCpuLayout(read('1\n')), { all: [0, 1, 2, 3], cores: [[1, 3], [2]] });
  t.strictSame(readCpuLayout(read('4\n'))?.cores, []);
  t.equal(readCpuLayout(read('')), null);
});

t.test('wantedCpus counts the lasting containers of Guaranteed pods that have whole CPUs', async (t) => {
  const { spec } = podOf(1, { main: '2000m', part: '1500m' });
  const initContainers = [containerOf('init', '1'), { ...containerOf('side', '1'), restartPolicy: 'Always' }];
  t.strictSame(Object.fromEntries(wantedCpus({ ...spec, initContainers })), { main: 2, side: 1 });
  t.equal(wantedCpus({ containers: [...spec.containers, { name: 'unlimited' }] }).size, 0);
  t.equal(wantedCpus({ ...spec, resources: containerOf('', '4').resources }).size, 0);
});

t.test('pickCpus takes whole cores first, and the sibling of a reserved CPU last', async (t) => {
  const layout = { all: [0, 1, 2, 3, 4, 5], cores: [[3], [1, 4], [2, 5]] };
  const pick = (wanted: Record<string, number>, taken: number[] = []) =>
    pickCpus(new Map(Object.entries(wanted)), layout, taken);
  t.strictSame(pick({ a: 2, b: 1 }), { a: [1, 4], b: [2] });
  t.strictSame(pick({ a: 1 }, [1]), { a: [2] });
  t.equal(pick({ a: 3, b: 2 }, [1]), null);
});

t.test('all other containers leave the CPUs of a pod, and get them back when it ends', async (t) => {
  const { cpusets, startAgent, start } = openMachine(t);
  const agent = startAgent();
  const groups = ['burstable', 'besteffort', `pod${uidOf(1)}`, `pod${uidOf(2)}`, `pod${uidOf(3)}`];
  await start(agent, podOf(1, { main: '500m' }));
  await Promise.all([
    start(agent, podOf(2, { main: '2', side: '100m' })),
    start(agent, podOf(3, { main: '1' })),
  ]);
  t.strictSame(
    groups.map((name) => cpusets.get(name)),
    ['0', '0', '0', '0,1,2', '0,3'],
  );
  const cpusetOf = (number: number, name: string) => agent.cpusetOf(uidOf(number), name);
  t.strictSame([cpusetOf(1, 'main'), cpusetOf(2, 'main'), cpusetOf(2, 'side')], ['', '1,2', '0,3']);
  await t.rejects(start(agent, podOf(4, { main: '1' })), /other pods still hold the CPUs/);
  await agent.release(uidOf(3));
  t.strictSame(
    groups.slice(0, 4).map((name) => cpusets.get(name)),
    ['0,3', '0,3', '0,3', '0,1,2,3'],
  );
  await start(agent, podOf(4, { main: '1' }));
  t.equal(cpusetOf(4, 'main'), '3');
});

t.test('a pod keeps its CPUs after a restart, even if another pod starts first', async (t) => {
  const { directory, pods, cpusets, lines, startAgent, start } = openMachine(t);
  const first = startAgent();
  for (const number of [1, 2]) await start(first, podOf(number, { main: '1' }));
  rmSync(path.join(pods, uidOf(1)), { recursive: true });
  cpusets.clear();
  const second = startAgent();
  await start(second, podOf(3, { main: '2' }));
  await start(second, podOf(2, { main: '1' }));
  t.strictSame(
    [3, 2].map((number) => second.cpusetOf(uidOf(number), 'main')),
    ['1,3', '2'],
  );

  const withMoreReserved = startAgent({ ...fourCpus, cores: [[2], [3]] });
  t.strictSame(
    [3, 2].map((number) => withMoreReserved.cpusetOf(uidOf(number), 'main')),
    ['', '2'],
  );
  writeFileSync(path.join(directory, 'cpus.json'), '{');
  t.equal(startAgent().cpusetOf(uidOf(2), 'main'), '');
  t.match(lines.join(), /cpus\.json is damaged/);
});

t.test('only a container with exclusive CPUs, and its pod, lose their quota', async (t) => {
  const pod = podOf(1, { main: '1', side: '100m' });
  const quotasOn = (cpuLayout: CpuLayout | null) => {
    const machine = { memoryBytes: 2 ** 32, hasUnifiedGroups: true, cpuLayout };
    const ofContainers = pod.spec.containers.map((one) => resourcesOf(pod.spec, one, machine).cpuQuota);
    return [...ofContainers, groupsFor(pod, [], {}, machine).at(-1)!.settings['cpu.max']];
  };
  t.strictSame(quotasOn(fourCpus), [0, 10_000, 'max 100000']);
  for (const layout of [null, { all: [0], cores: [] }])
    t.strictSame(quotasOn(layout), [100_000, 10_000, '110000 100000']);
});

t.test('a resize cannot change the exclusive CPUs of a running pod', async (t) => {
  const sizes = new PodSizes({
    pods: () => [],
    allocatable: () => ({ cpu: '3', memory: '8Gi' }),
    exclusiveCpusOf: ({ spec }) => exclusiveCpusOf(spec, { cpuLayout: fourCpus }),
    now: () => 0,
  });
  const resize = (main: string, side: string) => sizes.observe(podOf(1, { main, side })).postponed?.reason;
  t.strictSame(
    [resize('1', '100m'), resize('2', '100m'), resize('500m', '100m'), resize('1', '200m')],
    [undefined, 'Infeasible', 'Infeasible', undefined],
  );
});
