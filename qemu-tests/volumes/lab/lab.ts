/**
 * Starts a cluster of three user-mode Linux machines. It ends when it is closed, or when this process ends.
 */
import { mkdirSync, mkdtempSync } from 'node:fs';
import path from 'node:path';
import { apiPort, pathsOf, peerPort } from '../../../image/local/up/cluster-plan.ts';
import { anyPort, forwardPorts } from '../../../image/local/up/forwarded-ports.ts';
import { prepareCluster } from '../../../image/local/up/prepare-cluster.ts';
import { busyboxRecipe, type Kubectl, kubectlWith } from '../../../image/local/up/testing/up-cluster.ts';
import { untilReady } from '../../../image/local/up/until-ready.ts';
import type { TestCluster } from '../../../runtime/admin/testing/test-cluster.ts';
import {
  canStartPrivateHosts,
  runScript,
  startPrivateHost,
} from '../../../runtime/base/private-host/private-host.ts';
import { runtimeCommand } from '../../../runtime/testing/commands.ts';
import { labCluster } from './lab-cluster.ts';
import type { MachineOptions } from './lab-machine.ts';
import { LabMachine } from './lab-machine.ts';
import { type BrokenLink, breakLinks, createSwitch } from './lab-switch.ts';
import { placeLabSystem } from './lab-system.ts';

export interface Lab extends AsyncDisposable {
  readonly machines: readonly LabMachine[];
  readonly cluster: TestCluster<LabMachine>;
  readonly paths: ReturnType<typeof pathsOf>;
  /** The directory that all machines have as `/outside`. Writes arrive there at once, also in a partition. */
  readonly outside: string;
  /** Resolves when pods can run, and the kubeconfig is written. */
  readonly untilReady: () => Promise<void>;
  /** Writes the kubeconfig again, through any machine that is on. */
  readonly renewAccess: () => Promise<void>;
  /** Resolves when the agents of all machines have opened their API. */
  readonly untilAnswering: () => Promise<void>;
  /** Both use any machine that is on. */
  readonly kubectl: Kubectl;
  readonly trivet: (words: readonly string[]) => Promise<string>;
  /** Returns a page as the switch gets it. Rejects if it takes more than a second. */
  readonly visit: (url: string) => Promise<string>;
  readonly breakLinks: (links: readonly BrokenLink[]) => Promise<void>;
}

/** @param directory an empty directory. It keeps the disks and logs afterwards. */
export async function startLab(
  directory: string,
  recipeFile = busyboxRecipe,
  options: MachineOptions = {},
): Promise<Lab> {
  if (!canStartPrivateHosts()) throw new Error('the lab needs root, and the right to create namespaces');
  const { plan } = await prepareCluster({
    name: 'lab',
    directory,
    nodes: 3,
    hasWitness: options.hasWitness === true,
    recipeFile,
    isApiOnly: false,
    isOffline: true,
    ports: [],
  });
  const outside = path.join(pathsOf(directory).disks, 'outside');
  const paths = { ...pathsOf(directory), logs: path.join(outside, 'logs') };
  mkdirSync(paths.logs, { recursive: true });
  await placeLabSystem(paths.system);

  await using starting = new AsyncDisposableStack();
  const host = await startPrivateHost(paths.system, mkdtempSync(path.join(paths.hosts, 'lab-')), paths.disks);
  starting.defer(() => host.close());
  const machines = Array.from({ length: plan.nodes }, (_, index) => new LabMachine(host, index, options));
  await createSwitch(
    host,
    machines.map(({ name }) => name),
  );
  for (const machine of machines) await machine.format(plan);
  for (const machine of machines) machine.powerOn();

  const hosts = machines.map(({ address }) => address);
  // The first pair of ports leads to any machine that is on, and each further pair to one machine.
  const forwards = [hosts, ...hosts.map((address) => [address])].flatMap((some) =>
    [apiPort, peerPort].map((port) => ({ ...anyPort(port), hosts: some })),
  );
  const { relay, ports } = await forwardPorts(host, forwards, path.join(paths.logs, 'ports.log'));
  const [sharedApiPort, sharedPeerPort, ...direct] = ports;
  starting.defer(() => relay.stop());
  const endpoints = machines.map(({ name }, index) => ({
    name,
    apiPort: direct[2 * index]!,
    peerPort: direct[2 * index + 1]!,
  }));
  const server = `127.0.0.1:${sharedPeerPort}`;
  const started = starting.move();
  const closing = { [Symbol.asyncDispose]: () => started.disposeAsync() };
  return {
    ...closing,
    machines,
    cluster: labCluster(
      machines,
      endpoints.map((one) => one.peerPort),
      paths.keys,
    ),
    paths,
    outside,
    untilReady: () =>
      untilReady(plan, { ...closing, endpoints, ports: [], programs: () => [relay] }, 300, sharedApiPort),
    renewAccess: () =>
      untilReady(
        plan,
        {
          ...closing,
          endpoints: [{ name: machines[0]!.name, apiPort: sharedApiPort!, peerPort: sharedPeerPort! }],
          ports: [],
          programs: () => [relay],
        },
        60,
      ),
    untilAnswering: async () => {
      const script = hosts.map(
        (address) => `until nc -w 2 ${address} ${apiPort} -e /bin/true; do sleep 1; done 2>/dev/null`,
      );
      await runScript(host, `timeout 300 sh -c '${script.join('; ')}'`);
    },
    kubectl: kubectlWith(paths.kubeconfig),
    trivet: runtimeCommand.with({ suffix: ['--server', server, '--keys', paths.keys], quotesOutput: true })
      .output,
    visit: async (url) => (await runScript(host, `timeout 1 wget -qO- ${url}`)).trim(),
    breakLinks: (links) => breakLinks(host, links),
  };
}
