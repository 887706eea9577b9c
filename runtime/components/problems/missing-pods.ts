/** Says why a workload gets no pod: the rule of one writer keeps it stopped. Pure. */
import { listAt, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { contestedClaim } from '../../kubernetes/controllers/writers/one-writer.ts';
import { describeWait, waitReason, wantsPods } from '../../kubernetes/controllers/writers/plan-turns.ts';

/** Only a Deployment has the reason in its status, so the Jobs explain the other kinds. */
export function explainMissingPods(workload: unknown, jobs: readonly object[]): string | undefined {
  const condition = listAt(workload, 'status', 'conditions').find(
    (one) => stringAt(one, 'reason') === waitReason,
  );
  if (condition !== undefined) return stringAt(condition, 'message');
  for (const job of jobs.filter(wantsPods).map((one) => ({ ...one, kind: 'Job' }))) {
    const claim = contestedClaim(job, workload, { findClaim: () => null, services: [] });
    if (claim !== undefined) return describeWait(job, claim);
  }
  return undefined;
}
