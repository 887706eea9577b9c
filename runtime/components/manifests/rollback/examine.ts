/** Looks at the claims that a failed release has got, at their copies, and at the database servers. */
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { hasEnded } from '../../problems/application-problems.ts';
import { readFingerprints } from '../handover/fingerprints.ts';
import { claimsOfPod, isOld, isPlaced } from '../handover/plan-gate.ts';
import { type Handover, type ReleaseData, setsOf } from '../handover/record.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { type DataVerdict, judgeData } from './judge-data.ts';

export async function examineData(
  context: Pick<ControllerContext, 'clock' | 'signal'>,
  site: Pick<TrialSite, 'snapshots'>,
  { handovers, schemas }: ReleaseData,
  { pods, hasConsent }: { readonly pods: readonly Pod[]; readonly hasConsent: boolean },
): Promise<DataVerdict> {
  const claims = handovers
    .filter(({ done, hasRun }) => done?.fingerprint && hasRun)
    .map(({ claim }) => claim);
  const fingerprints = await readFingerprints(context, site, claims);
  const verdict = judgeData(handovers, { fingerprints, stillOld: findStillOld(handovers, pods) }, hasConsent);
  if (verdict.obstacle !== null) return verdict;
  const servers = Object.keys(schemas).filter((claim) => !verdict.returns.some((one) => one.claim === claim));
  // A server that the release has broken gives no answer, and that must not prevent its rollback.
  for (const [claim, schema] of await readFingerprints(context, site, servers, { question: 'schema' }))
    if (schema !== null && schema !== schemas[claim])
      return { ...verdict, obstacle: `the database on the PVC ${claim} has been migrated since it began` };
  for (const set of setsOf(verdict.returns)) {
    const obstacle = await (await site.snapshots()).findObstacle(set);
    if (obstacle !== null) return { ...verdict, obstacle };
  }
  return verdict;
}

/** Returns the claims on which a replaced program has never stopped, as in a rolling update that is stuck. */
export function findStillOld(handovers: readonly Handover[], pods: readonly Pod[]): ReadonlySet<string> {
  const running = pods.filter((pod) => isPlaced(pod) && !hasEnded(pod) && !pod.metadata?.deletionTimestamp);
  return new Set(
    handovers.flatMap(({ claim, done }) =>
      done?.isShared && running.some((pod) => isOld(pod, done.retired) && claimsOfPod(pod).includes(claim))
        ? claim
        : [],
    ),
  );
}
