/** Elects the node that does a component's work for the whole cluster. */

import { once } from 'node:events';
import type { SettingsAnswer } from '../../admin/protocol.ts';
import { pause } from '../../base/clock.ts';
import { randomFraction } from '../../base/host/random.ts';
import type { NodeServices } from '../../components/component.ts';
import type { Elect } from '../../components/runner/component-runner.ts';
import { isAddonName } from '../../config/addons/list.ts';
import { trackWrites } from '../../kubernetes/client/machinery/last-writes.ts';
import { standForLeader, type Term } from '../../kubernetes/client/machinery/leader.ts';
import { clientAs, masterUser, openContext } from '../../kubernetes/client/open-context.ts';
import type { Candidate } from './candidate.ts';

/** Asks the cluster's leader. */
export type ReadSettings = () => Promise<SettingsAnswer>;

/** A node hears of a changed setting within a few reports, and then stops the addon. */
const hearingMilliseconds = 10_000;

/** Each term gets informers of its own, so that a disabled component keeps no objects in memory. */
export function electWith(
  { server, clock, log }: Pick<NodeServices, 'server' | 'clock' | 'log'>,
  { identity, lockOf }: Candidate,
  readSettings: ReadSettings,
): Elect {
  const common = { clock, log, random: randomFraction };
  return (name, lead, signal) => {
    const lock = lockOf(name);
    const leadTerm = async (term: Term): Promise<void> => {
      // A returning node has its old settings, and would create again what `trivet disable` has removed.
      if (await isDisabledAddon(name, readSettings)) await pause(clock, hearingMilliseconds, term.signal);
      if (term.signal.aborted) return;
      const tracked = trackWrites(server, term);
      const ended = once(term.signal, 'abort');
      lead(openContext({ ...common, server: tracked, signal: term.signal }), tracked);
      await ended;
      await tracked.ended();
    };
    return standForLeader({
      ...common,
      identity,
      signal,
      client: clientAs({ server }, masterUser),
      lease: { namespace: 'kube-system', name: `trivet-${name}` },
      lock,
      lead: leadTerm,
    });
  };
}

/** Resolves with false if the leader does not answer, because an enabled addon must not wait for it. */
async function isDisabledAddon(name: string, readSettings: ReadSettings): Promise<boolean> {
  if (!isAddonName(name)) return false;
  const answer = await readSettings().catch(() => null);
  const stored = answer?.settings.find(({ key }) => key === `addons.${name}`)?.value;
  return (stored as { readonly enabled?: boolean } | undefined)?.enabled === false;
}
