/**
 * Runs agents that find each other over loopback. They have the datastore defaults of a device, and do not
 * serve the Kubernetes API.
 */
import path from 'node:path';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, TestNode } from '../integration/testing/test-cluster.ts';
import { type Subject, statusOf } from './subject.ts';

export interface TrivetSubject extends Subject {
  readonly nodes: readonly TestNode[];
  /** The `host:port` at which each node listens for the others, in the order of `nodes`. */
  readonly addresses: readonly string[];
  /** The status that the first answering agent reports. */
  clusterStatus(): Promise<ClusterStatus>;
}

export async function startTrivetSubject(
  directory: string,
  size: number,
  program: string | undefined,
): Promise<TrivetSubject> {
  const ports = await freePorts(size);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const sockets = ports.map((_, index) => path.join(directory, `n${index + 1}`, 'etcd.sock'));
  const nodes = ports.map(
    (port, index) =>
      new TestNode(path.join(directory, `n${index + 1}`), {
        port,
        addresses,
        expect: size,
        program,
        more: { datastore: { etcdApi: { socket: sockets[index] } } },
      }),
  );
  const members = nodes.map((node, index) => ({
    endpoint: `unix:${sockets[index]}`,
    pid: () => node.pid,
    start: async () => node.start(),
  }));
  const clusterStatus = async (): Promise<ClusterStatus> => {
    for (const node of nodes) {
      const status = node.running ? await node.status().catch(() => null) : null;
      if (status !== null) return status;
    }
    throw new Error('no agent answers');
  };
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  };
  const subject: TrivetSubject = { name: 'trivet', members, nodes, addresses, clusterStatus, close };
  for (const node of nodes) node.start();
  try {
    await untilWhole(loopbackCluster(nodes));
    await until('all agents serve the API of etcd', () =>
      Promise.all(members.map((member) => statusOf(member))),
    );
  } catch (error) {
    await close();
    const output = nodes.map((node) => node.output.slice(-2_000)).join('\n');
    throw new Error(`${String(error)}\n${output}`);
  }
  return subject;
}
