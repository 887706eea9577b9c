/** Finds the addresses at which kubectl on this computer reaches the nodes of a cluster. */

import type { ClusterStatus } from '../admin/protocol.ts';
import { isForwarded } from '../cluster/operator/forwarded-port.ts';
import type { KubeconfigNode } from '../cluster/operator/kubeconfig.ts';
import type { Answerer, SessionOptions } from '../cluster/operator/session.ts';
import { defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { nodeAddresses, serverAddresses } from '../peers/node-addresses.ts';
import { localClusterAt, type RunningCluster } from './clusters/running-clusters.ts';
import { listens } from './listens.ts';
import { ask, type Session } from './remote-session.ts';
import { usageError } from './words/command-error.ts';

const usualApiPort = 6443;

/** kubectl uses `floating`, or else the first node. */
export async function findApiNodes(
  session: Session,
  port: number,
): Promise<{ readonly nodes: readonly KubeconfigNode[]; readonly floating: KubeconfigNode | null }> {
  if (session.local && port !== usualApiPort)
    throw usageError(`The ports of ${session.local.name} are known: leave out --api-port.`);
  const local = session.local ?? localClusterAt(session.server);
  if (local) return forwardedNodes(local, session, port);
  const { answerer, answer } = await ask('status', session);
  const { nodes } = answer as ClusterStatus;
  if (!isForwarded(session.server, nodes.flatMap(serverAddresses)))
    return {
      nodes: await findNodes(session, answerer, nodes, port),
      floating: await findFloating(session, answerer, port),
    };
  if (nodes.length > 1)
    session.say(`the kubeconfig names only ${answerer.name}, because it is reached through a forwarded port`);
  return { nodes: await findNodes(session, { ...answerer, isFloating: false }, [], port), floating: null };
}

/** The nodes of a local cluster are reached through ports of this computer. */
function forwardedNodes(
  { machines, apiPort }: RunningCluster,
  { local, node, server }: Session,
  port: number,
) {
  const at = (name: string, port: number): KubeconfigNode => ({ name, host: '127.0.0.1', port });
  // With --server, the contexts have the names of nodes, as those of a site do.
  const nodes = machines.flatMap(({ name, node, ports }) =>
    ports ? at(local ? name : (node ?? name), ports.apiPort) : [],
  );
  if (port !== usualApiPort) return { nodes, floating: at(`the port ${port}`, port) };
  const asked = machines.find(({ ports }) => ports?.peerPort === server.port)?.ports;
  return {
    nodes,
    floating: node && asked ? at(node, asked.apiPort) : at('any machine that answers', apiPort),
  };
}

/**
 * Returns all nodes of the cluster in two groups: first the nodes that accept a connection to the API, then
 * the others. The node that was asked is the first of its group. Witnesses are the last, because their API
 * reaches no webhooks in pods.
 */
async function findNodes(
  session: SessionOptions,
  answerer: Answerer,
  nodes: ClusterStatus['nodes'],
  port: number,
): Promise<readonly KubeconfigNode[]> {
  const asked = answerer.isFloating ? [] : [{ name: answerer.name, host: session.server.host, port }];
  const others = nodes
    .filter(({ name }) => name !== asked[0]?.name)
    .map(({ name, address, hosts = [] }) => {
      const seen = parseEndpoint(address, defaultPeerPort)?.host ?? '';
      return { name, host: nodeAddresses(seen, hosts)[0] ?? seen, port };
    })
    .filter(({ host }) => host !== '');
  const rank = (node: KubeconfigNode) =>
    Number(nodes.some(({ name, isWitness }) => name === node.name && isWitness));
  const all = await Promise.all(
    [...asked, ...others]
      .sort((a, b) => rank(a) - rank(b))
      .map(async (node) => ({ node, answers: await listens(node) })),
  );
  const ordered = [...all.filter(({ answers }) => answers), ...all.filter(({ answers }) => !answers)];
  if (!all.some(({ answers }) => answers))
    session.say(
      `no node answers on port ${port} from here: name the port of the Kubernetes API with --api-port, or open it in the firewall`,
    );
  return ordered.map(({ node }) => node);
}

/** Returns null if the cluster has no address, or if this computer does not reach it. */
async function findFloating(
  session: SessionOptions,
  { clusterAddress: host }: Answerer,
  port: number,
): Promise<KubeconfigNode | null> {
  if (host === undefined) return null;
  const floating = { name: `the cluster’s address ${host}`, host, port };
  // The address may be moving, or may just have been set.
  if ((await listens(floating)) || (await listens(floating))) return floating;
  session.say(
    `${floating.name} does not answer from here, so kubectl gets a node’s address: see trivet status`,
  );
  return null;
}
