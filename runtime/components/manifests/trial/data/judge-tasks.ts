/**
 * Finds out whether a task has changed data that no handover covers. It has not if it has talked only to pods
 * with claims, and neither their files nor its own have changed since the release began.
 */
import type { Pod } from '../../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../../../kubernetes/client/controller-context.ts';
import type { TrialSite } from '../trial-site.ts';
import { readFingerprints } from './fingerprints.ts';
import { claimsOfPod, subjectOfPod, uidOf } from './plan-gate.ts';
import type { ReleaseData } from './record.ts';
import { hasRun } from './served.ts';

/** @param pods all of the site, also those that have gone during the trial */
export async function isHarmless(
  context: ControllerContext,
  site: TrialSite,
  task: string,
  { start, handovers }: ReleaseData,
  pods: readonly Pod[],
): Promise<boolean> {
  const own = pods.filter((pod) => subjectOfPod(pod) === task && !start?.earlier.includes(uidOf(pod)));
  if (start === null || own.length === 0) return false;
  const reached = new Set<string>();
  for (const pod of own.filter(hasRun)) {
    const contacts = await site.contactsOf(pod);
    if (contacts === null) return false;
    // A claim can also hold the socket of a database, whose files are on another claim.
    const sharers = pods.filter((other) => claimsOfPod(other).some((one) => claimsOfPod(pod).includes(one)));
    for (const claim of sharers.flatMap(claimsOfPod))
      if (!handovers.some((one) => one.claim === claim && one.done)) reached.add(claim);
    for (const address of contacts.called) {
      const peers = pods.filter(
        ({ spec, status }) => !spec?.hostNetwork && status?.podIPs?.some(({ ip }) => ip === address),
      );
      // A pod without a claim may pass writes on, as a proxy does.
      if (!peers.some((peer) => claimsOfPod(peer).length > 0)) return false;
      for (const claim of peers.flatMap(claimsOfPod)) reached.add(claim);
    }
  }
  const fingerprints = await readFingerprints(context, site, [...reached], { asksServer: true });
  return [...fingerprints].every(([claim, text]) => text !== null && text === start.fingerprints[claim]);
}
