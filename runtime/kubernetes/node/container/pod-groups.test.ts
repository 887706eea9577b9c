import t from 'tap';
import type { Container, Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { groupsFor } from './pod-groups.ts';
import { readMaxProcesses, withProcessLimits } from './process-limits.ts';

const allocatable = { cpu: '2', memory: '800Mi' };
const container = (name: string, resources: Container['resources']): Container => ({ name, resources });
const podWith = (...containers: readonly Container[]): Pod => ({
  metadata: { uid: 'u' },
  spec: { containers },
});

t.test(
  'groupsFor limits a pod to the sum of its containers, and all pods to the allocatable memory',
  async (t) => {
    const amounts = { cpu: '250m', memory: '64Mi' };
    const pod = podWith(
      container('a', { limits: amounts, requests: amounts }),
      container('b', { limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '750m' } }),
    );
    const other = podWith(container('c', { requests: { cpu: '1' } }));
    t.same(groupsFor(pod, [other], allocatable), [
      { path: '/kubepods', settings: { 'cpu.weight': '200', 'memory.max': String(800 * 1024 ** 2) } },
      { path: '/kubepods/besteffort', settings: { 'cpu.weight': '1' } },
      { path: '/kubepods/burstable', settings: { 'cpu.weight': '79' } },
      {
        path: '/kubepods/burstable/podu',
        settings: { 'cpu.weight': '39', 'cpu.max': '125000 100000', 'memory.max': String(1088 * 1024 ** 2) },
      },
    ]);
  },
);

t.test(
  'groupsFor raises very small CPU limits to what the kernel accepts, and ignores limits of 0',
  async (t) => {
    const of = (limits: Record<string, string>) =>
      groupsFor(podWith(container('a', { limits })), [], allocatable).at(-1)?.settings;
    t.match(of({ cpu: '1m', memory: '0' }), { 'cpu.max': '1000 100000', 'memory.max': 'max' });
    t.match(of({ cpu: '0' }), { 'cpu.max': 'max 100000' });
  },
);

t.test('a pod has no limit if one of its containers has none', async (t) => {
  const pod = podWith(container('a', { limits: { memory: '64Mi' } }), container('b', {}));
  t.match(groupsFor(pod, [], allocatable).at(-1), {
    settings: { 'cpu.max': 'max 100000', 'memory.max': 'max' },
  });
  const guaranteed = { limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '1', memory: '1Gi' } };
  t.match(groupsFor(podWith(container('a', guaranteed)), [], allocatable).at(-1), {
    path: '/kubepods/podu',
    settings: { 'memory.max': String(1024 ** 3) },
  });
});

t.test('one pod and all pods get only a part of the processes that the kernel allows', async (t) => {
  const limitsOf = (controllers: string) => {
    const files: Record<string, string> = { 'threads-max': '6000\n', pid_max: '32768\n' };
    const maxProcesses = readMaxProcesses(1e9, (file) => files[file.split('/').at(-1) ?? ''] ?? controllers);
    const machine = { memoryBytes: 1e9, hasUnifiedGroups: true, maxProcesses };
    return withProcessLimits(groupsFor(podWith(), [], allocatable), machine).map(
      ({ settings }) => settings['pids.max'] ?? '',
    );
  };
  t.same(limitsOf('cpu pids'), ['4500', '', '', '1500']);
  t.same(limitsOf('cpu'), ['', '', '', '']);
});
