/**
 * Limits the clients of the management ports to those of `node.managementFrom`. Members and pods always pass.
 * It is no component, because the rules must be in force before the API listens, and also without an API.
 */

import { realClock } from '../../base/clock.ts';
import { readTunnelName } from '../../base/files/tunnel-files.ts';
import { type AskHelper, askHelper } from '../../base/helper.ts';
import { existsSync } from '../../base/host/files.ts';
import type { Log } from '../../base/logging/log.ts';
import { type Problem, problemIf, thisNode } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { reservedPortsOf } from '../../components/needs.ts';
import type { ClusterView } from '../../components/nodes/members.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import { managementPortsOf } from '../../config/management-ports.ts';
import { managementRules, noManagementRules } from '../../kubernetes/network/boundary/management-rules.ts';
import { keepRules, keepTables } from '../../kubernetes/network/kept-tables.ts';
import { installPaths } from '../../machine/install/paths.ts';
import { parseEndpoint } from '../../peers/address-book.ts';

export interface ManagementClients {
  /** Resolves when the ports may be opened. Null if they need not wait. */
  readonly ready: Promise<void> | null;
  readonly problems: () => readonly Problem[];
}

const membersMilliseconds = 1_000;

export function limitManagementClients(
  config: () => LiveConfig,
  view: () => Promise<ClusterView>,
  log: Log,
  signal: AbortSignal,
): ManagementClients {
  const clock = realClock;
  const { node, containers, dataDirectory } = config();
  const sources = node.managementFrom;
  const ask: AskHelper = (request) => askHelper(request, containers.helper);
  if (sources === undefined) {
    // A host keeps its tables when its agent restarts with another configuration.
    if (existsSync(installPaths.record)) ask({ operation: 'nft', input: noManagementRules }).catch(() => {});
    return { ready: null, problems: () => [] };
  }
  let cluster: ClusterView | null = null;
  const failure = 'the addresses of the members cannot be read';
  void repeat({ clock, log, signal, everyMilliseconds: membersMilliseconds, failure }, async () => {
    cluster = await view();
  });
  const tunnel = readTunnelName(dataDirectory);
  const tables = keepTables({ ask, clock, log, signal });
  const rules = keepRules({ tables, clock, signal }, 'management', () =>
    managementRules({ sources, tunnel, ...planLimits(config(), cluster) }),
  );
  const advice = existsSync(containers.helper)
    ? 'Restart the machine if this lasts.'
    : 'A host without containers needs its own firewall for this: remove the setting there.';
  return {
    ready: rules.attempted,
    problems: () =>
      problemIf(
        'SettingNotInForce',
        thisNode,
        rules.failure() && `node.managementFrom is not in force on this node (${rules.failure()}). ${advice}`,
      ),
  };
}

/**
 * The peer port is open to all while the cluster lacks a machine. That machine may have a new address, which
 * it can report only through this port.
 */
function planLimits(config: LiveConfig, cluster: ClusterView | null) {
  const nodes = cluster?.nodes ?? [];
  const isWhole =
    cluster?.time !== null && nodes.length >= config.cluster.expect && nodes.every(({ online }) => online);
  const ports = [...managementPortsOf(config), ...reservedPortsOf(config.addons).keys()];
  return {
    ports: ports.filter((port) => isWhole || port !== config.peers.port),
    memberAddresses: nodes
      .flatMap(({ address, hosts = [] }) => [parseEndpoint(address, 0)?.host ?? '', ...hosts])
      .map((host) => host.replace(/%.*/, '')),
  };
}
