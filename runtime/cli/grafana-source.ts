/** Formats the output of `trivet dashboard --grafana`: a provisioning file with one data source. Pure. */

import { stringify } from 'yaml';
import type { GrafanaAccess } from '../components/monitoring/methods.ts';
import type { ClusterDescription } from './clusters/running-clusters.ts';

const head = `# A file for Grafana's folder provisioning/datasources. Its token can only read metrics.
# To revoke the token: kubectl -n kube-system delete secret trivet-grafana
`;

/**
 * Returns the access through this computer's port, if the cluster is a local one. Its own addresses and ports
 * exist only in its private network.
 * @param local the cluster that the command has chosen without `--server`
 */
export function throughLocalPort(
  access: GrafanaAccess,
  {
    local,
    server,
    running,
  }: {
    readonly local: ClusterDescription | undefined;
    readonly server: string | undefined;
    readonly running: readonly ClusterDescription[];
  },
): GrafanaAccess {
  const peerPort = Number(/^(?:127\.0\.0\.1|localhost):(\d+)$/.exec(server ?? '')?.[1]);
  const cluster =
    local ?? running.find(({ machines }) => machines.some(({ ports }) => ports?.peerPort === peerPort));
  return cluster ? { ...access, host: '127.0.0.1', port: cluster.apiPort, isFloating: true } : access;
}

/** @param reachedAt the host at which the user reaches the node; null on the node itself */
export function grafanaDataSource(access: GrafanaAccess, reachedAt: string | null): string {
  const { cluster, port, path, token, ca, intervalSeconds } = access;
  const host = access.isFloating ? access.host : (reachedAt ?? access.host);
  const source = {
    name: `Trivet ${cluster}`,
    type: 'prometheus',
    access: 'proxy',
    url: `https://${host.includes(':') ? `[${host}]` : host}:${port}${path}`,
    jsonData: {
      timeInterval: `${intervalSeconds}s`,
      manageAlerts: false,
      httpHeaderName1: 'Authorization',
      tlsAuthWithCACert: true,
      // Every node's certificate has this name, so the URL may name any address that leads to a node.
      serverName: 'kubernetes.default.svc',
    },
    secureJsonData: { httpHeaderValue1: `Bearer ${token}`, tlsCACert: ca },
  };
  return head + stringify({ apiVersion: 1, datasources: [source] }, { lineWidth: 0 });
}
