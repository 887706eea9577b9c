/** Checks every import of the project against one table of allowed imports, and looks for import cycles. */
import path from 'node:path';
import type { SourceFile } from './sources.ts';

/**
 * The allowed imports. An area is a folder or a single file. A file belongs to the area with the longest
 * matching name. A file may import from its own area, from the areas listed for that area, and from their
 * subfolders. The next tables list what every file may import, and what only tests may import.
 */
const areas: Readonly<Record<string, readonly string[]>> = {
  'runtime/main.ts': ['runtime/cli', 'runtime/cli/commands', 'runtime/cli/words'],
  'runtime/main.test.ts': ['runtime/version.ts'],
  // The builder and the device parse their command lines with the same code.
  'runtime/cli/words': ['runtime/config', 'runtime/cli/words/command-error.ts'],
  'runtime/cli/words/command-error.ts': [],
  // These descriptions load the code of a command only when that command runs.
  'runtime/cli/commands': ['runtime/cli', 'runtime/cli/words', 'runtime/admin'],
  'runtime/cli': [
    'runtime/cli/command-error.ts',
    'runtime/cli/support-bundle.ts',
    'runtime/cli/words',
    'runtime/fleet',
    // A support bundle is a tar archive.
    'image/formats',
    'runtime/agent',
    'runtime/admin',
    'runtime/backup',
    'runtime/config',
    'runtime/console',
    'runtime/install',
    'runtime/install/places.ts',
    'runtime/journal',
    'runtime/licenses',
    'runtime/operator',
    'runtime/updates',
    'runtime/vouchers',
    'runtime/version.ts',
    'runtime/recovery',
    // The commands for operators make a certificate from the operator's key and connect to a member.
    'runtime/peers',
    'runtime/cluster',
  ],
  // Like the controllers, the rollout is a client of the API.
  'runtime/rollout': [
    'runtime/admin',
    'runtime/fleet',
    'runtime/updates',
    'runtime/controllers',
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/logging',
  ],
  // Like the rollout, this controller is a client of the API. It compares the versions of the machines.
  'runtime/manifests': [
    'runtime/config',
    'runtime/manifests/fetch',
    'runtime/rollout',
    'runtime/updates',
    'runtime/controllers',
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/logging',
  ],
  // The builder and the cluster read manifests with the same code.
  'runtime/manifests/parse': ['runtime/config'],
  // The sources of manifests can be tar archives. Downloads use the API server's code for HTTP proxies.
  'runtime/manifests/fetch': [
    'runtime/manifests/parse',
    'runtime/config',
    'runtime/apiserver',
    'image/formats',
  ],
  'runtime/agent': [
    'runtime/manifests',
    'runtime/rollout',
    'runtime/network',
    'runtime/node',
    'runtime/cluster',
    'runtime/datastore',
    'runtime/peers',
    'runtime/raft',
    'runtime/admin',
    'runtime/config',
    'runtime/install/places.ts',
    'runtime/journal',
    'runtime/logging',
    'runtime/files',
    'runtime/threads',
    'runtime/updates',
    'runtime/vouchers',
    'runtime/apiserver',
    'runtime/resources',
    'runtime/subresources',
    'runtime/controllers',
    'runtime/scheduler',
    'runtime/version.ts',
  ],
  'runtime/console': ['runtime/admin'],
  'runtime/install': ['runtime/config', 'runtime/network', 'runtime/files', 'runtime/install/places.ts'],
  'runtime/install/places.ts': [],
  'runtime/operator': [
    'runtime/admin',
    'runtime/cluster',
    'runtime/peers',
    'runtime/operator/operator-key.ts',
  ],
  'runtime/operator/operator-key.ts': [],
  'runtime/recovery': ['runtime/files', 'runtime/operator/operator-key.ts', 'runtime/updates'],
  // The boot partition's file system is checked before the boot loader is replaced.
  'runtime/updates': ['runtime/admin', 'runtime/files', 'runtime/fleet', 'image/formats'],
  // The builder writes the files of an update source, and the clusters read them.
  'runtime/fleet': ['runtime/updates'],
  'runtime/cluster': [
    'runtime/datastore',
    'runtime/peers',
    'runtime/raft',
    'runtime/admin',
    'runtime/config',
    'runtime/logging',
    'runtime/files',
    'runtime/encoding',
    'runtime/threads',
    'runtime/vouchers',
    'runtime/version.ts',
    'runtime/cluster/discovery',
  ],
  // Discovery only finds addresses. It knows nothing about clusters.
  'runtime/cluster/discovery': ['runtime/peers', 'runtime/raft', 'runtime/config', 'runtime/logging'],
  // This benchmark runs both sides on the nodes of `trivet up`.
  'runtime/benchmarks/pods': [
    'runtime/benchmarks',
    'runtime/apiserver',
    'runtime/datastore',
    'runtime/private-host',
    'runtime/testing',
    'image',
  ],
  'runtime/benchmarks': [
    'runtime/agent',
    'runtime/admin',
    'runtime/datastore',
    'runtime/operator',
    'runtime/testing',
  ],
  'runtime/datastore': [
    'runtime/raft',
    'runtime/peers',
    'runtime/encoding',
    'runtime/files',
    'runtime/logging',
    'runtime/threads',
    'runtime/datastore/state-machine',
  ],
  'runtime/datastore/state-machine': ['runtime/encoding', 'runtime/raft'],
  'runtime/peers': ['runtime/raft', 'runtime/encoding', 'runtime/logging'],
  'runtime/process-faults': [
    'runtime/testing',
    'runtime/admin',
    'runtime/checkers',
    'runtime/cluster/discovery',
    'runtime/raft',
  ],
  'runtime/checkers': [],
  'runtime/simulation': [
    'runtime/checkers',
    'runtime/datastore',
    'runtime/raft',
    'runtime/logging',
    'runtime/simulation/workloads',
  ],
  'runtime/simulation/workloads': [
    'runtime/simulation',
    'runtime/datastore',
    'runtime/raft',
    'runtime/logging',
    'runtime/apiserver',
    'runtime/resources',
    'runtime/subresources',
    'runtime/controllers',
    'runtime/scheduler',
  ],
  'runtime/raft': [],
  'runtime/apiserver': ['runtime/datastore', 'runtime/encoding', 'runtime/apiserver/schemas'],
  // Admission has defaults and rules for certain kinds.
  'runtime/apiserver/admission': ['runtime/apiserver', 'runtime/resources', 'runtime/apiserver/schemas'],
  // Until flow control has read the cluster's configuration, it uses the default objects from resources.
  'runtime/apiserver/flow-control': ['runtime/apiserver', 'runtime/resources', 'runtime/apiserver/schemas'],
  'runtime/subresources': ['runtime/apiserver', 'runtime/resources', 'runtime/apiserver/schemas'],
  // Controllers are clients of the API and know nothing about the agent.
  'runtime/controllers': [
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/resources',
    'runtime/logging',
  ],
  // Like the controllers, the scheduler is a client of the API.
  'runtime/scheduler': [
    'runtime/config',
    'runtime/controllers',
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/resources',
    'runtime/logging',
  ],
  // Like the controllers, the node agent is a client of the API.
  'runtime/node': [
    'runtime/config',
    'runtime/encoding',
    // A node admits pods by the scheduler's rules.
    'runtime/scheduler',
    'runtime/node/helper.ts',
    'runtime/network',
    'runtime/node/engine',
    'runtime/controllers',
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/resources',
    'runtime/logging',
    'runtime/files',
  ],
  'runtime/network': [
    'runtime/config',
    'runtime/peers',
    'runtime/node/helper.ts',
    'runtime/controllers',
    'runtime/apiserver',
    'runtime/apiserver/schemas',
    'runtime/resources',
    'runtime/logging',
    'runtime/files',
  ],
  'runtime/node/helper.ts': [],
  'runtime/node/engine': ['runtime/node/helper.ts', 'runtime/encoding', 'runtime/logging', 'runtime/files'],
  'runtime/resources': ['runtime/apiserver', 'runtime/apiserver/schemas'],
  'runtime/admin': [],
  'runtime/config': [],
  'runtime/journal': [],
  'runtime/logging': [],
  'runtime/files': [],
  'runtime/threads': [],
  'runtime/backup': [],
  'runtime/licenses': [],
  'runtime/encoding': [],
  'runtime/vouchers': [],
  'runtime/apiserver/schemas': [],
  'runtime/version.ts': [],
  'runtime/message-of.ts': [],
  'runtime/cluster-network.ts': [],
  'runtime/cluster-network.test.ts': ['runtime/cluster-network.ts'],
  'runtime/missing-reader.ts': [],
  'runtime/testing': [],
  'runtime/private-host': [],

  // The builder writes updates and vouchers, and the runtime reads them, so both sides share the formats.
  image: [
    'image/formats',
    'image/native',
    'runtime/cli/words',
    'runtime/config',
    // Keys and update sources must survive a power cut.
    'runtime/files',
    'runtime/fleet',
    // The executable contains the files of an installation.
    'runtime/install',
    'runtime/licenses',
    'runtime/manifests/parse',
    'runtime/updates',
    'runtime/vouchers',
    'runtime/version.ts',
    // The build creates the operator's key, with which commands authenticate.
    'runtime/operator/operator-key.ts',
    // The executable includes the generated schemas.
    'image/generate',
  ],
  'image/cli': [
    'image',
    'qemu-tests/lab',
    'qemu-tests/machine',
    'runtime/admin',
    'runtime/cli',
    'runtime/cli/commands',
    'runtime/cli/words',
    'runtime/fleet',
    'runtime/operator',
    'runtime/operator/operator-key.ts',
    'runtime/vouchers',
  ],
  // Local clusters use parts of the build, and reach their nodes as an operator does.
  'image/up': [
    'image',
    'runtime/private-host',
    'runtime/cli',
    'runtime/operator',
    'runtime/config',
    'runtime/apiserver/schemas',
    'runtime/version.ts',
  ],
  // The flasher uses the build, but the build must not use the flasher.
  'image/flash': ['image', 'image/formats', 'runtime/config'],
  // The generator writes the files that the API server reads.
  'image/generate': ['image', 'runtime/apiserver/schemas'],
  // The factory uses the build, but the build must not use the factory.
  'image/factory': ['image', 'runtime/config', 'runtime/vouchers'],
  // Small C programs for the device.
  'image/native': ['image'],
  'image/main.ts': ['image', 'image/cli', 'runtime/cli', 'runtime/cli/commands', 'runtime/cli/words'],
  'image/host': [],
  'image/host/reference-tools.ts': ['image'],
  'image/host/command-reference.ts': ['image/cli', 'runtime/cli/commands', 'runtime/cli/words'],
  'image/host/command-reference.test.ts': ['image/host', 'runtime/cli/words'],
  'image/host/agent-program.ts': ['image'],
  'image/host/test-agent.ts': ['image'],
  'image/host/references.ts': ['image', 'runtime/config'],
  'image/host/references.test.ts': ['image/host/references.ts'],
  'image/host/released-interface.test.ts': ['image', 'runtime/cli/commands', 'runtime/config'],
  'image/formats': [],

  'qemu-tests/switch': [],
  'qemu-tests/machine': ['runtime/admin', 'image'],
  'qemu-tests/lab': ['qemu-tests/machine', 'qemu-tests/switch', 'runtime/admin', 'runtime/updates', 'image'],
  // The seeded random numbers come from runtime/raft.
  'qemu-tests/powercut': [
    'runtime/private-host',
    'qemu-tests/lab',
    'qemu-tests/machine',
    'qemu-tests',
    'runtime/admin',
    'runtime/raft',
    'image',
  ],
  'qemu-tests/powercut/pods': ['qemu-tests', 'image', 'runtime/apiserver', 'runtime/node', 'runtime/raft'],
  'qemu-tests/rollback': [
    'qemu-tests/lab',
    'qemu-tests/machine',
    'qemu-tests/powercut',
    'qemu-tests',
    'image',
    'runtime/admin',
    'runtime/raft',
  ],
  'qemu-tests/scenarios/one-machine/update.long.test.ts': [
    'qemu-tests/rollback',
    'qemu-tests',
    'runtime/admin',
  ],
  'qemu-tests/scenarios/one-machine/from-release.long.test.ts': [
    'qemu-tests/rollback',
    'qemu-tests',
    'runtime/admin',
  ],
  'qemu-tests/bench': ['qemu-tests/targets', 'qemu-tests/lab', 'qemu-tests/machine', 'qemu-tests', 'image'],
  'qemu-tests/targets': ['qemu-tests/lab', 'qemu-tests/machine', 'qemu-tests', 'runtime/admin', 'image'],
  'qemu-tests/scenarios/one-machine/configuration.long.test.ts': [
    'runtime/admin',
    'runtime/config',
    'runtime/operator',
    'qemu-tests',
    'image',
  ],
  // The test follows the README, beginning with the installation of the npm package.
  'qemu-tests/scenarios/readme.long.test.ts': ['image', 'runtime/admin', 'qemu-tests'],
  // The test installs Trivet on the stock system that the benchmarks make.
  'qemu-tests/scenarios/testing/foreign-machine.ts': ['qemu-tests'],
  // The seeded random numbers come from runtime/raft.
  'qemu-tests/scenarios/testing/power-losses.ts': ['qemu-tests', 'runtime/raft'],
  'qemu-tests/scenarios/self-update.long.test.ts': ['qemu-tests', 'runtime/raft', 'runtime/admin'],
  'qemu-tests/scenarios/one-machine/local-cluster.long.test.ts': ['qemu-tests', 'image'],
  'qemu-tests/scenarios/one-machine/released-claim.long.test.ts': ['qemu-tests', 'runtime/version.ts'],
  'qemu-tests/scenarios/without-quorum.long.test.ts': ['qemu-tests', 'runtime/node'],
  'qemu-tests/scenarios/installed.long.test.ts': ['qemu-tests'],
  // This test reads the datastore of a stopped machine from its disk.
  'qemu-tests/scenarios/zero-touch.long.test.ts': [
    'runtime/admin',
    'runtime/cluster',
    'runtime/datastore',
    'image',
    'qemu-tests',
  ],
  'qemu-tests/scenarios/one-machine/power-cuts.long.test.ts': [
    'qemu-tests/powercut',
    'qemu-tests',
    'runtime/raft',
  ],
  'qemu-tests/scenarios/one-machine/boot-loader.long.test.ts': [
    'qemu-tests/powercut',
    'qemu-tests/rollback',
    'qemu-tests',
    'runtime/admin',
    'runtime/raft',
    'image',
  ],
  'qemu-tests': [
    'runtime/testing',
    'qemu-tests/lab',
    'qemu-tests/machine',
    'qemu-tests/switch',
    'runtime/admin',
    'image',
    // The tests send requests as an operator does.
    'runtime/operator/operator-key.ts',
  ],
};

/** Additional areas that the tests of an area may import, to test the area together with its neighbours. */
const testsMayAlsoImport: Readonly<Record<string, readonly string[]>> = {
  'runtime/network': ['runtime/node/engine'],
  'runtime/peers': ['runtime/cluster'],
  'runtime/apiserver': ['runtime/cluster', 'runtime/raft', 'runtime/resources'],
  // The cluster's CA issues the members' certificates.
  'runtime/cluster/discovery': ['runtime/cluster'],
  'qemu-tests/machine': ['qemu-tests/lab'],
  // The tests check bundles in the same way as a device.
  'image/cli': ['runtime/config'],
  'image/native': ['runtime/node'],
  // The API server's rules are tested with the example objects of Kubernetes' own tests.
  'image/generate': ['runtime/apiserver', 'runtime/resources'],
  // Binding a pod to a node is a subresource.
  'runtime/scheduler': ['runtime/subresources'],
  // The tests send an operator's requests to agents.
  'runtime/agent': ['runtime/operator', 'image/up'],
  // The tests of the executable run its agent.
  // Container images are compared with what containerd unpacks.
  image: ['runtime/agent', 'runtime/node/engine'],
  // The tests run kubectl.
  'image/up': ['runtime/datastore', 'image/cli'],
};

/** Every file may import these. */
const forAll = ['runtime/message-of.ts', 'runtime/missing-reader.ts', 'runtime/cluster-network.ts'];
/** Every test may also import these. */
const forAllTests = ['runtime/testing', 'runtime/private-host'];

const importPattern =
  /(?:^|\n)\s*(?:import|export)\s[^'";]*?from\s+'(\.[^']+)'|import\(\s*'(\.[^']+)'\s*\)|(?:^|\n)\s*import\s+'(\.[^']+)'/g;

/** Returns one sentence for each violation. */
export function checkImports(sources: readonly SourceFile[]): string[] {
  const graph = new Map(sources.map((file) => [file.path, importsOf(file)]));
  const problems = [...graph].flatMap(([file, targets]) =>
    // The compiler reports imports of missing files.
    targets
      .filter((target) => graph.has(target))
      .map((target) => decide(file, target))
      .filter((problem) => problem !== null),
  );
  return [...problems, ...findCircles(graph)];
}

function importsOf(file: SourceFile): string[] {
  const found = [...file.text.matchAll(importPattern)].map((match) => match[1] ?? match[2] ?? match[3] ?? '');
  return found.map((target) => path.posix.join(path.posix.dirname(file.path), target));
}

function decide(file: string, target: string): string | null {
  const from = areaOf(file);
  const to = areaOf(target);
  if (from === null) return `${file} is in no area of the table in image/host/imports.ts`;
  if (from === to) return null;
  const extra = isTestFile(file) ? [...(testsMayAlsoImport[from] ?? []), ...forAllTests] : [];
  const allowed = [...(areas[from] ?? []), ...extra, ...forAll];
  if (allowed.some((area) => to === area || to?.startsWith(`${area}/`))) return null;
  return `${file} imports ${target}: ${from} may import only ${allowed.join(', ') || 'itself'}`;
}

function areaOf(file: string): string | null {
  let best: string | null = null;
  for (const area of Object.keys(areas)) {
    if (file !== area && !file.startsWith(`${area}/`)) continue;
    if (best === null || area.length > best.length) best = area;
  }
  return best;
}

function isTestFile(file: string): boolean {
  return file.endsWith('.test.ts') || file.includes('/testing/');
}

/**
 * Searches depth first. Reaching a file that is already on the current path means that there is a cycle. Each
 * cycle is reported once.
 */
function findCircles(graph: ReadonlyMap<string, readonly string[]>): string[] {
  const finished = new Set<string>();
  const way: string[] = [];
  const circles: string[] = [];
  const visit = (file: string): void => {
    const start = way.indexOf(file);
    if (start >= 0) circles.push(`an import cycle: ${[...way.slice(start), file].join(' -> ')}`);
    if (start >= 0 || finished.has(file)) return;
    way.push(file);
    for (const target of graph.get(file) ?? []) visit(target);
    way.pop();
    finished.add(file);
  };
  for (const file of graph.keys()) visit(file);
  return circles;
}
