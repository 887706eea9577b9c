/** Formats the output of `trivet dashboard --grafana`: a provisioning file with one data source. Pure. */
import { stringify } from 'yaml';
import type { GrafanaAccess } from '../components/monitoring/start.ts';

const head = `# A file for Grafana's folder provisioning/datasources. Its token can only read metrics.
# To revoke the token: kubectl -n kube-system delete secret trivet-grafana
`;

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
