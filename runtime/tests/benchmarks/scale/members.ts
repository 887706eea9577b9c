/** Agents on loopback, each with its Kubernetes API, without containers. */
import path from 'node:path';
import { freePorts } from '../../../testing/free-ports.ts';
import { until } from '../../../testing/until.ts';
import { TestNode } from '../../integration/testing/test-cluster.ts';
import { builtProgram } from '../api/start-agents.ts';
import type { Site, SiteOptions } from './site.ts';

/** The agents share one host, so only this many start at once. */
const batch = 3;

export async function openMembers({ directory, cleanUp }: SiteOptions): Promise<Site> {
  const ports = await freePorts(64);
  const addresses = ports.slice(0, batch).map((port) => `127.0.0.1:${port}`);
  const nodes: TestNode[] = [];
  const start = (): void => {
    const node = new TestNode(path.join(directory, `n${nodes.length}`), {
      port: ports[nodes.length]!,
      apiPort: ports.at(-1 - nodes.length),
      addresses,
      program: builtProgram(),
      more: { datastore: {}, node: { containers: 'off' } },
    });
    nodes.push(node);
    node.start();
    cleanUp.defer(() => node.stop('SIGKILL'));
  };
  const hasApi = ({ output }: TestNode) =>
    output.includes('API has a certificate') || Promise.reject(output.slice(-1_000));
  return {
    pids: () => nodes.map(({ pid }) => pid!),
    growTo: async (size) => {
      while (nodes.length < size) {
        for (let left = Math.min(batch, size - nodes.length); left > 0; left -= 1) start();
        await until('all agents serve the API', () => Promise.all(nodes.map(hasApi)));
      }
      await until(
        'all members are online',
        async () => (await nodes[0]!.status()).nodes.filter(({ online }) => online).length === size,
      );
    },
    actions: {
      '20 times the status': async () => {
        for (let count = 0; count < 20; count += 1) await nodes.at(-1)!.status();
      },
    },
  };
}
