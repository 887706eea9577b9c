/**
 * Starts agents on loopback for benchmarks of the Kubernetes API, and gives the client access as an operator.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { provideOperatorKey } from '../../../cluster/operator/operator-key.ts';
import { homeEnvironment, runtimeCommand } from '../../../testing/commands.ts';
import { freePorts } from '../../../testing/free-ports.ts';
import { until } from '../../../testing/until.ts';
import { TestNode } from '../../integration/testing/test-cluster.ts';
import type { ApiTarget } from './api-client.ts';

export interface StartedAgents {
  readonly nodes: readonly TestNode[];
  /** The API of the first node, with the operator's certificate. */
  readonly target: ApiTarget;
  /** The same address and credentials, in the form of a kubeconfig. */
  readonly kubeconfig: string;
  readonly stop: () => Promise<void>;
}

export interface StartOptions {
  /** The executable. Default: the one that `image/dev/agent-program.ts` has built. */
  readonly program?: string | undefined;
  /**
   * How long to wait after all agents are members. The default gives the agents time to create the cluster's
   * default objects, and to free the memory that this work needed.
   */
  readonly settledMilliseconds?: number;
}

const programFile = path.resolve(import.meta.dirname, '../../../../out/agent/trivet');

export function builtProgram(): string | undefined {
  return existsSync(programFile) ? programFile : undefined;
}

/** @param directory an empty directory for the data of the agents and the operator's key */
export async function startAgents(
  size: number,
  directory: string,
  say: (line: string) => void,
  { program = builtProgram(), settledMilliseconds = 45_000 }: StartOptions = {},
): Promise<StartedAgents> {
  const home = path.join(directory, 'home');
  const { publicKey } = provideOperatorKey(path.join(home, 'trivet'));
  const ports = await freePorts(2 * size);
  const addresses = ports.slice(0, size).map((port) => `127.0.0.1:${port}`);
  const nodes = addresses.map(
    (_, index) =>
      new TestNode(path.join(directory, `n${index + 1}`), {
        port: ports[index] as number,
        apiPort: ports[size + index] as number,
        addresses,
        program,
        expect: size,
        more: { operators: [{ name: 'bench', key: publicKey }], datastore: {} },
      }),
  );
  const stop = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  };
  for (const node of nodes) node.start();
  try {
    const first = nodes[0] as TestNode;
    await until('all agents are members', async () => {
      const { nodes: members, revision } = await first.status();
      return members.length === size && revision > 0;
    });
    if (settledMilliseconds > 0)
      say(`waiting ${settledMilliseconds / 1_000} s until the cluster has created its default objects`);
    await new Promise((resolve) => setTimeout(resolve, settledMilliseconds));
    const kubeconfig = await readKubeconfig(first, home);
    return { nodes, kubeconfig, target: targetOf(kubeconfig, first.apiPort), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function readKubeconfig(node: TestNode, home: string): Promise<string> {
  const words = ['kubeconfig', '--server', node.address, '--api-port', String(node.apiPort)];
  const command = runtimeCommand.with({
    env: homeEnvironment(home),
    cwd: home,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  return (await command.run(words)).out;
}

function targetOf(kubeconfig: string, port: number): ApiTarget {
  const config = parse(kubeconfig);
  const decode = (field: string): string => Buffer.from(field, 'base64').toString();
  const { cluster } = config.clusters[0];
  const { user } = config.users[0];
  return {
    port,
    ca: decode(cluster['certificate-authority-data']),
    certificate: decode(user['client-certificate-data']),
    key: decode(user['client-key-data']),
  };
}
