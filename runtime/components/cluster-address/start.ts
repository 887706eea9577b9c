/** Keeps `cluster.address` on one node. The API and the peer port already listen on all addresses. */
import { isInRange } from '../../config/addons/address-pool.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { cloudWarnings, runFloating } from '../load-balancer/floating/run-floating.ts';

export function start(context: ComponentContext): RunningComponent {
  const cloud = cloudWarnings();
  const { keeper, stop } = runFloating(context, 'api', () => {
    const { address } = context.config().cluster;
    const canServe = obstacles(context).length === 0 && context.members.ownRole() !== 'refused';
    return new Map(address === undefined ? [] : [[address, canServe]]);
  });
  return {
    warnings: () =>
      [...obstacles(context), ...keeper.warnings(), ...cloud].map((text) => `cluster.address: ${text}`),
    stop: () => stop('release'),
  };
}

function obstacles({ config, ranges }: ComponentContext): readonly string[] {
  const { api, peers, cluster } = config();
  const { address = '' } = cluster;
  if (isInRange(address, ranges().pods ?? ''))
    return [`${address} is in the range of pods: choose an address of the site’s network.`];
  if ([api, peers].every((listener) => ['::', '0.0.0.0'].includes(listener.address))) return [];
  return [
    'This node cannot serve it, because it listens on one address: remove api.address and peers.address.',
  ];
}
