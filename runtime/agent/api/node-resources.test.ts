import t from 'tap';
import { quantitiesOf } from '../../kubernetes/controllers/nodes/node-object.ts';
import { measureCapacity, planAllocatable, readHugePages } from './node-resources.ts';

const capacity = { cpus: 4, memoryBytes: 4 * 2 ** 30, storageBytes: 10 * 2 ** 30, pods: 110 };

t.test('planAllocatable subtracts reserves and huge pages', async (t) => {
  const directory = t.testdir({
    'hugepages-2048kB': { nr_hugepages: '512\n' },
    'hugepages-1048576kB': { nr_hugepages: '0\n' },
  });
  const machine = { ...capacity, hugePageBytes: readHugePages(directory) };
  const { allocatable } = planAllocatable(machine, { reserved: { cpu: 0.5, memory: '1Gi' } });
  t.same(quantitiesOf(allocatable), {
    cpu: '3500m',
    memory: '2097152Ki',
    'ephemeral-storage': '9437184Ki',
    'hugepages-2Mi': '1048576Ki',
    pods: '110',
  });
  t.equal(measureCapacity(directory, { maxPods: 20 }).pods, 20);
});

t.test('planAllocatable warns about a reserve that leaves nothing, and uses the default', async (t) => {
  const { allocatable, warnings } = planAllocatable(capacity, { reserved: { memory: '4Gi' } });
  t.same(allocatable, planAllocatable(capacity, {}).allocatable);
  t.match(warnings, [/node\.reserved\.memory is 4Gi/]);
});

t.test('planAllocatable leaves out the reserved CPUs, unless the machine has no others', async (t) => {
  const all = [0, 1, 2, 3];
  const cpusWith = (cpu: number) =>
    planAllocatable(capacity, { reserved: { cpu } }, { all, cores: [[1], [2], [3]] }).allocatable.cpus;
  t.strictSame([cpusWith(0.5), cpusWith(1.5)], [3, 2.5]);
  const { allocatable, warnings } = planAllocatable(capacity, {}, { all, cores: [] });
  t.equal(allocatable.cpus, 3.9);
  t.match(warnings, [/kernel.reservedCpus covers all CPUs/]);
});
