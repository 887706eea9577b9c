/** Looks at the claims that a failed release has got, at their copies, and at the database servers. */
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { hasEnded } from '../../problems/application-problems.ts';
import { readFingerprints } from '../handover/fingerprints.ts';
import { claimsOfPod, isOld, isPlaced } from '../handover/plan-gate.ts';
import { type Handover, type ReleaseData, setsOf } from '../handover/record.ts';
import type { TrialSite } from '../trial/trial-site.ts';

interface DataVerdict {
  /** These claims go back to their copies. */
  readonly returns: readonly Handover[];
  /** These keep what was written under a new key, so the key must stay too. */
  readonly keeps: readonly Handover[];
  /** A clause if the earlier program would meet newer data. */
  readonly obstacle: string | null;
}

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

interface DataFacts {
  /** The present fingerprints, by claim. */
  readonly fingerprints: ReadonlyMap<string, string | null>;
  /** The claims on which a replaced program still runs. A rollback shows that program nothing new. */
  readonly stillOld: ReadonlySet<string>;
}

/**
 * Decides what a rollback does with the claims that a failed release has got.
 * @param hasConsent whether an operator gives up the writes since the copies
 */
function judgeData(handovers: readonly Handover[], facts: DataFacts, hasConsent: boolean): DataVerdict {
  const changed = handovers.filter(({ claim, done, hasRun }) => {
    if (done === null || !hasRun || facts.stillOld.has(claim)) return false;
    return done.fingerprint === null || done.fingerprint !== facts.fingerprints.get(claim);
  });
  const returns = changed.filter(({ copy, servedBy }) => copy !== null && (hasConsent || servedBy === null));
  const keeps = changed.filter((one) => !returns.includes(one));
  const blocked = keeps.find(({ cause }) => cause === 'program');
  return { returns, keeps, obstacle: blocked ? explain(blocked) : null };
}

function explain({ claim, copy, lack, servedBy }: Handover): string {
  const changed = `its program may have changed the PVC ${claim}`;
  return copy === null
    ? `${changed}, of which there is no copy. ${lack.replace(/\.$/, '')}`
    : `${changed}, and ${servedBy} may have confirmed writes to clients since`;
}
