/** The metrics of this process's rules for Services, named like kube-proxy's. */
import { openCounter, openGauge, openHistogram } from '../../apiserver/metrics/metric-types.ts';

const bounds = Array.from({ length: 10 }, (_, index) => 4 ** index / 1000);
const named = (name: string, help: string) => ({ name: `kubeproxy_${name}`, help, labels: [] });

export const proxyMetrics = {
  syncs: openHistogram(
    named('sync_proxy_rules_duration_seconds', 'Seconds to bring the rules up to date.'),
    bounds,
  ),
  programming: openHistogram(
    named(
      'network_programming_duration_seconds',
      'Seconds from seeing a change of a Service or its endpoints to having its rules.',
    ),
    bounds,
  ),
  lastSync: openGauge(
    named('sync_proxy_rules_last_timestamp_seconds', 'When the rules were last up to date.'),
  ),
  failures: openCounter(
    named('sync_proxy_rules_nftables_sync_failures_total', 'Number of failed writes of the rules.'),
  ),
};
