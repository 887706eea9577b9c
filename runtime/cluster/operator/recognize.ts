/**
 * Decides whether a server belongs to a known cluster, belongs to a new cluster, or must be refused. Pure.
 */
import type { X509Certificate } from 'node:crypto';
import type { KnownCluster } from './known-clusters.ts';
import { authorityFingerprint, type Claims, followAuthority } from './validate-server.ts';

/** A server that has just answered as a member of a cluster. */
export interface Meeting {
  /** The server's address as the user typed it. */
  readonly server: string;
  /** The address comes from the cluster's record instead, and is not reserved for the cluster. */
  readonly isRemembered?: boolean | undefined;
  /** The name that the user gives the cluster; null if the user gives none. */
  readonly cluster: string | null;
  readonly leaf: X509Certificate;
  readonly claims: Claims & { readonly clusterName: string; readonly clusterId: string };
  /** The CAs that the server shows, in PEM. */
  readonly ca: string;
}

export type Recognition =
  | { readonly kind: 'known'; readonly cluster: Omit<KnownCluster, 'file'>; readonly isChanged: boolean }
  | { readonly kind: 'first'; readonly cluster: Omit<KnownCluster, 'file'> }
  | { readonly kind: 'refused'; readonly reason: string };

/** @param fileOf returns the file of a known cluster by its name */
export function recognize(
  meeting: Meeting,
  known: readonly KnownCluster[],
  fileOf: (name: string) => string,
): Recognition {
  const { server, cluster, leaf, claims } = meeting;
  for (const each of known) {
    const ca = followAuthority(leaf, claims, each.ca);
    if (ca === null) continue;
    if (cluster !== null && cluster !== each.name) {
      const reason = `it belongs to the cluster that is known here as ${each.name} (${each.file}), not ${cluster}`;
      return { kind: 'refused', reason };
    }
    const isNew = !meeting.isRemembered && !each.servers.includes(server);
    const { file: _, ...before } = each;
    const servers = isNew ? [...each.servers, server] : each.servers;
    const next = { ...before, ca, servers };
    return { kind: 'known', cluster: next, isChanged: isNew || ca !== each.ca };
  }
  return meet(meeting, known, fileOf);
}

/** Handles a server that belongs to none of the known clusters. */
function meet(
  { server, cluster, claims, ca }: Meeting,
  known: readonly KnownCluster[],
  fileOf: (name: string) => string,
): Recognition {
  const name = cluster ?? claims.clusterName;
  const shown = `its CA is SHA256:${authorityFingerprint(ca)}`;
  const namesake = known.find((each) => each.name === name);
  const neighbour = known.find(({ servers }) => servers.includes(server));
  const contradicted = namesake ?? neighbour;
  if (contradicted !== undefined) {
    const pinned = authorityFingerprint(contradicted.ca);
    const what =
      namesake === undefined
        ? `this address belonged to the cluster ${contradicted.name}, whose CA is SHA256:${pinned}`
        : `the cluster ${name} is known by the CA SHA256:${pinned}`;
    const other =
      namesake === undefined
        ? ''
        : ' If this is another cluster of the same name, give it a different name here: --cluster NAME.';
    return {
      kind: 'refused',
      reason: `${shown}, but ${what}. Somebody may be intercepting the connection. If the cluster was recreated, remove ${fileOf(contradicted.name)} and compare the fingerprint with a node's console (--fingerprint).${other}`,
    };
  }
  const { clusterName, clusterId } = claims;
  return { kind: 'first', cluster: { name, clusterName, clusterId, ca, servers: [server] } };
}
