/** Keeps `cluster.address` on one node. The API and the peer port already listen on all addresses. */

import { isInRange } from '../../base/ip-address.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { cloudWarnings, runFloating, unheldProblem } from '../load-balancer/floating/run-floating.ts';

/** The command that changes the address may have come through it, and must still get its answer. */
const answerMilliseconds = 2_000;

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

export function start(context: ComponentContext): RunningComponent {
  const { config, clock } = context;
  let { address } = config().cluster;
  const cloud = cloudWarnings();
  const { keeper, stop } = runFloating(context, 'api', () => {
    const canServe = obstacles(context).length === 0 && context.members.ownRole() !== 'refused';
    return new Map(address === undefined ? [] : [[address, canServe]]);
  });
  context.configChanges.listen(() => {
    const next = config().cluster.address;
    clock.after(answerMilliseconds, () => {
      address = next;
    });
  }, context.signal);
  return {
    problems: () => [
      ...listedProblems(
        'AddressUnusable',
        `Address ${address}`,
        [...obstacles(context), ...keeper.warnings(), ...cloud].map((text) => `cluster.address: ${text}`),
      ),
      ...keeper.unheld().map((one) => unheldProblem(one, 'the cluster (cluster.address)')),
    ],
    stop: async (reason) => {
      if (reason === 'disabled')
        await new Promise<void>((resolve) => clock.after(answerMilliseconds, resolve));
      await stop('release');
    },
  };
}

function obstacles({ config, ranges }: ComponentContext): readonly string[] {
  const { api, peers, cluster } = config();
  const { address = '' } = cluster;
  if (isInRange(address, ranges().pods ?? ''))
    return [`${address} is in the range of pods: choose an address of the site’s network.`];
  const wildcards = address.includes(':') ? ['::'] : ['::', '0.0.0.0'];
  if ([api, peers].every((listener) => wildcards.includes(listener.address))) return [];
  return [
    'This node cannot serve it, because it listens on one address: remove api.address and peers.address.',
  ];
}
