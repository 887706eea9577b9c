/**
 * Applies a machine's rule for addons to a local cluster: those that worked before a new version must work
 * after it.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { askAgent } from '../../../runtime/admin/client.ts';
import { connectRemote } from '../../../runtime/cli/connect-remote.ts';
import { selfContainedComponents } from '../../../runtime/components/needs.ts';
import { findBrokenAddon, workingAddons } from '../../../runtime/machine/updates/addon-health.ts';
import { type ClusterPlan, pathsOf } from './cluster-plan.ts';
import type { NodeEndpoint } from './cluster-ports.ts';

/** An addon can fail a moment after its start, so it must work for this many looks in a row. */
const goodLooks = 3;

/** Call this before the restart. The returned function rejects if an addon does not come back. */
export async function prepareAddonTrial(
  plan: ClusterPlan,
  { peerPort }: NodeEndpoint,
  limitSeconds: number,
): Promise<() => Promise<void>> {
  const server = `127.0.0.1:${peerPort}`;
  const look = async () => {
    const options = {
      server,
      keys: pathsOf(plan.directory).keys,
      cluster: undefined,
      fingerprint: undefined,
    };
    const { addonStates, leader } = await askAgent(() => connectRemote(options), 'status', {});
    return { addons: addonStates, seesLeader: leader !== null };
  };
  const before = workingAddons(await look().catch(() => null));
  if (before.length === 0) return async () => {};
  return () =>
    untilAddonsWork(
      async () => findBrokenAddon(await look().catch(() => null), before, selfContainedComponents),
      limitSeconds,
    );
}

/** @param findBroken returns a clause about an addon that does not work, or null */
export async function untilAddonsWork(
  findBroken: () => Promise<string | null>,
  limitSeconds: number,
): Promise<void> {
  const deadline = performance.now() + limitSeconds * 1000;
  for (let looks = 0; looks < goodLooks; await pause(1_000)) {
    const broken = await findBroken();
    looks = broken === null ? looks + 1 : 0;
    if (broken !== null && performance.now() > deadline)
      throw new Error(
        `With the new version, ${broken}. That is still so after ${limitSeconds} s: on a slow computer, raise --timeout.`,
      );
  }
}
