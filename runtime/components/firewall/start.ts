/**
 * On a machine with `trivet install`, tells the service that changes the host's firewall what the node needs.
 */
import { readTextIfPresent } from '../../base/files/durable.ts';
import { problemIf, thisNode } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import {
  firewallFiles,
  requestFirewallUpdate,
  saveNeeds,
} from '../../machine/install/firewall/firewall-files.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { portNumberOf } from '../declaration.ts';
import { addonPorts, isAddonEnabled } from '../needs.ts';

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

/** Nothing announces the cluster's choice of a range. */
const everyMilliseconds = 2_000;

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, ranges, use } = context;
  const hasContainers = (await use('containers')).node !== null;
  const update = (): void => {
    const podRange = hasContainers ? ranges().pods : null;
    // Without a quorum, the range may be unknown. The entries of the previous start must then stay.
    if (hasContainers && podRange === null) return;
    if (saveNeeds({ tcpPorts: portsOf(config()), hasContainers, podRange })) requestFirewallUpdate();
  };
  const failure = 'the needs for the firewall cannot be saved';
  void repeat({ ...context, everyMilliseconds, failure }, update);
  return {
    problems: () => {
      const reason = readTextIfPresent(firewallFiles.failure);
      return problemIf(
        'FirewallNotUpdated',
        thisNode,
        reason && `The firewall of this machine could not be updated. The reason: ${reason}`,
      );
    },
  };
}

function portsOf({ peers, api, addons, node }: LiveConfig): number[] {
  const ofAddons = addonPorts.filter(({ addon }) => !node.witness && isAddonEnabled(addons, addon));
  const served = [
    api.port,
    api.metricsPort ?? 10_250,
    ...ofAddons.map((port) => portNumberOf(port, addons[port.addon])),
  ];
  return [peers.port, ...(api.enabled ? served : [])].filter((port) => port !== 0);
}
