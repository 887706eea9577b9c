/** The benchmarks of `npm run bench`. docs/testing.md has their options and their duration. */

export interface Benchmark {
  readonly measures: string;
  readonly file: string;
  /** The job for which `prepare.sh` installs packages. */
  readonly job: 'build' | 'datastore' | 'machines' | 'demo' | 'tests';
  /** The arguments of `agent-program.ts`, if the benchmark runs the device's executable. */
  readonly executable?: readonly string[];
}

export const benchmarks: Readonly<Record<string, Benchmark>> = {
  addons: {
    measures: 'idle nodes with each addon',
    file: 'runtime/tests/benchmarks/addons.ts',
    job: 'datastore',
  },
  api: {
    measures: 'the Kubernetes API of three agents',
    file: 'runtime/tests/benchmarks/api.ts',
    job: 'datastore',
    executable: [],
  },
  binary: {
    measures: 'size, start and memory of the executable',
    file: 'runtime/tests/benchmarks/binary.ts',
    job: 'build',
    executable: ['--dynamic'],
  },
  commands: {
    measures: 'the commands that users wait for',
    file: 'runtime/tests/benchmarks/commands/main.ts',
    job: 'build',
  },
  containers: {
    measures: 'containers on one virtual machine',
    file: 'qemu-tests/bench/containers.ts',
    job: 'demo',
  },
  datastore: {
    measures: 'the datastore beside etcd',
    file: 'runtime/tests/benchmarks/datastore.ts',
    job: 'datastore',
    executable: [],
  },
  drbd: {
    measures: 'a replicated volume beside plain DRBD',
    file: 'qemu-tests/volumes/bare/bench.ts',
    job: 'datastore',
  },
  'first-answer': {
    measures: 'from power-on to the first answer of an application',
    file: 'qemu-tests/bench/first-answer.ts',
    job: 'machines',
  },
  'first-pod': {
    measures: 'from the start of local nodes, also slow ones, to the first answer of an application',
    file: 'runtime/tests/benchmarks/first-pod.ts',
    job: 'build',
  },
  fleet: {
    measures: 'commands for fleets with thousands of sites',
    file: 'runtime/tests/benchmarks/fleet.ts',
    job: 'build',
  },
  http2: {
    measures: 'our HTTP/2 beside that of Node.js',
    file: 'runtime/tests/benchmarks/http2/main.ts',
    job: 'build',
  },
  image: { measures: 'sizes and times of images', file: 'qemu-tests/bench/main.ts', job: 'machines' },
  memory: {
    measures: 'the memory of a virtual machine with addons',
    file: 'qemu-tests/bench/memory.ts',
    job: 'demo',
  },
  network: {
    measures: 'Services and the ingress',
    file: 'runtime/tests/benchmarks/network/main.ts',
    job: 'datastore',
  },
  pods: {
    measures: 'pods on one node, beside Kubernetes',
    file: 'runtime/tests/benchmarks/pods/main.ts',
    job: 'datastore',
  },
  scale: {
    measures: 'ten times the usual site',
    file: 'runtime/tests/benchmarks/scale/main.ts',
    job: 'tests',
    executable: [],
  },
  scheduler: {
    measures: 'the scheduler with 1,000 nodes',
    file: 'runtime/tests/benchmarks/scheduler.ts',
    job: 'build',
    executable: [],
  },
  snapshots: {
    measures: 'the pause of a changed database for its snapshot',
    file: 'runtime/tests/benchmarks/snapshots.ts',
    job: 'build',
  },
  start: {
    measures: 'the start of a command and of an agent',
    file: 'runtime/tests/benchmarks/start.ts',
    job: 'datastore',
    executable: [],
  },
  up: {
    measures: 'a change of an application on a local cluster',
    file: 'runtime/tests/benchmarks/up.ts',
    job: 'build',
  },
  volumes: {
    measures: 'a replicated PVC beside a local one',
    file: 'qemu-tests/volumes/bench/main.ts',
    job: 'datastore',
  },
};
