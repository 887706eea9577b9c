/** Records the addresses of a known cluster's members, so that commands reach it while any of them runs. */
import * as z from 'zod';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { serverAddresses } from '../../peers/node-addresses.ts';
import { KnownClusterError, KnownClusters } from './known-clusters.ts';

interface Connection {
  readonly directory: string;
  readonly server: Endpoint;
}

interface Member {
  readonly cluster: string | null;
  readonly clusterAddress?: string | undefined;
}

const statusSchema = z.object({
  // A node without a leader may have an old list.
  leader: z.string(),
  nodes: z.array(z.object({ address: z.string(), hosts: z.array(z.string()).optional() })),
});

export function lacksMembers({ directory }: Connection, { cluster }: Member): boolean {
  return cluster !== null && new KnownClusters(directory).find(cluster)?.members === undefined;
}

/** @param status the answer of a verified node */
export function rememberMembers(
  { directory, server }: Connection,
  { cluster, clusterAddress }: Member,
  status: unknown,
): void {
  const known = new KnownClusters(directory);
  const before = cluster === null ? undefined : known.find(cluster);
  const { data } = statusSchema.safeParse(status);
  if (before === undefined || data === undefined) return;
  const floating = clusterAddress === undefined ? [] : [formatEndpoint({ ...server, host: clusterAddress })];
  const members = [...floating, ...data.nodes.flatMap(serverAddresses)];
  try {
    if (members.join() !== before.members?.join()) known.save({ ...before, members });
  } catch (error) {
    // Keys in a read-only directory must keep working with --server.
    if (!(error instanceof KnownClusterError)) throw error;
  }
}
