/** Metrics about the machine as a member of its cluster: role, system version, services and certificates. */
import { X509Certificate } from 'node:crypto';
import type { ClusterStatus, ServiceState, SystemStatus } from '../../admin/protocol.ts';
import { existsSync } from '../../base/host/files.ts';
import { dateNow } from '../../base/host/time.ts';
import { sharedResults } from '../../base/shared-results.ts';
import { version } from '../../base/version.ts';
import { within } from '../../base/within.ts';
import type { NodeServices } from '../../components/component.ts';
import { counter, gauge } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import type { Metric } from '../../kubernetes/apiserver/metrics/metric-types.ts';
import { info, stateSamples } from '../../kubernetes/node/stats/series.ts';
import { splitBundle } from '../../peers/trust.ts';
import { listServices } from '../administration/services.ts';
import { readServingCertificate } from './certificate.ts';

/** A source that takes longer is left out of the page. */
const limitMilliseconds = 3_000;
const unitStates = ['activating', 'active', 'deactivating', 'failed', 'inactive'];

export function openApplianceMetrics(services: NodeServices) {
  // The status needs a request to the leader, and the list of services a new process.
  const status = reused(10_000, async () => statusMetrics(await services.status()));
  const units = reused(120_000, async () =>
    existsSync('/run/systemd/system') ? unitMetrics(await listServices()) : [],
  );
  const { wallNow } = services.clock;
  return {
    appliance: async (): Promise<readonly Metric[]> => {
      const ends = Object.entries(expiriesOf(services)).map(([certificate, value]) => ({
        labels: { certificate },
        value,
      }));
      return [
        info('trivet_build_info', 'The version of Trivet.', { version }),
        info('node_exporter_build_info', 'Dashboards find machines by this series.', {
          version: `trivet-${version}`,
        }),
        gauge('trivet_certificate_expiration_timestamp_seconds', 'End of validity, since 1970.', ends),
        gauge(
          'trivet_clock_offset_seconds',
          "This clock's lead over most members.",
          Math.round((dateNow() - wallNow()) / 1000),
        ),
        ...(await Promise.all([status(), units()])).flat(),
      ];
    },
    certificates: async (): Promise<readonly Metric[]> => {
      const { member, server } = expiriesOf(services);
      const now = Math.floor(wallNow() / 1000);
      return [
        gauge('kubelet_certificate_manager_client_ttl_seconds', 'Validity left.', member - now),
        gauge('kubelet_certificate_manager_server_ttl_seconds', 'Validity left.', server - now),
      ];
    },
  };
}

function reused(milliseconds: number, read: () => Promise<readonly Metric[]>) {
  const share = sharedResults<readonly Metric[]>(() => milliseconds);
  return async () => (await within(limitMilliseconds, share('', read)).catch(() => null)) ?? [];
}

/** In seconds since 1970. */
function expiriesOf({ credentials, config }: NodeServices) {
  const { certificate, caCertificate } = credentials();
  const endOf = (pem: string): number => new X509Certificate(pem).validToDate.getTime() / 1000;
  return {
    ca: Math.min(...splitBundle(caCertificate).map(endOf)),
    member: endOf(certificate),
    server: endOf(readServingCertificate(config().dataDirectory) ?? certificate),
  };
}

export function statusMetrics(status: ClusterStatus): readonly Metric[] {
  const { self, nodes, leader, system } = status;
  const role = nodes.find(({ id }) => id === self.id)?.role ?? '';
  return [
    gauge(
      'trivet_node_role',
      'The role in the datastore.',
      stateSamples('role', ['voter', 'standby', 'spare'], role),
    ),
    gauge('trivet_node_is_leader', '1 on the leader.', Number(leader === self.id)),
    gauge('trivet_cluster_has_leader', '1 if this node knows a leader.', Number(leader !== null)),
    gauge('trivet_cluster_members', 'Members.', nodes.length),
    gauge(
      'trivet_cluster_members_online',
      'Members that answer.',
      nodes.filter(({ online }) => online).length,
    ),
    gauge('trivet_cluster_tolerated_failures', 'Machines that may fail at once.', status.survives),
    gauge('trivet_status_warnings', 'Warnings of "trivet status".', status.warnings.length),
    ...(system ? updateMetrics(system) : []),
  ];
}

function updateMetrics({ name, version, slot, state, other, lastUpdate }: SystemStatus): readonly Metric[] {
  return [
    info('trivet_system_info', 'The image that runs.', { name, version, slot: slot ?? '' }),
    gauge(
      'trivet_update_pending',
      '1 if an update waits for a reboot.',
      Number(other?.state === 'trial' || other?.state === 'staged'),
    ),
    gauge('trivet_update_on_trial', '1 while this version may roll back.', Number(state === 'trial')),
    gauge(
      'trivet_update_failed',
      '1 if an update was refused or rolled back.',
      Number(other?.state === 'failed' || lastUpdate?.ok === false),
    ),
  ];
}

function unitMetrics(services: readonly ServiceState[]): readonly Metric[] {
  const units = services.map((one) => ({ ...one, labels: { name: `${one.name}.service` } }));
  const states = units.flatMap(({ state, labels }) => stateSamples('state', unitStates, state, labels));
  const restarts = units.map(({ labels, restarts: value }) => ({ labels, value }));
  return [
    gauge('node_systemd_unit_state', 'The state of a service.', states),
    counter('node_systemd_service_restart_total', 'Restarts of a service.', restarts),
  ];
}
