/** Says why a workload gets no pod: the rule of one writer keeps it stopped. Pure. */
import type { DeploymentCondition } from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { Job } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import { contestedClaim } from '../../kubernetes/controllers/writers/one-writer.ts';
import { describeWait, waitReason, wantsPods } from '../../kubernetes/controllers/writers/plan-turns.ts';

interface Workload {
  readonly kind: string;
  readonly status?: { readonly conditions?: readonly DeploymentCondition[] | undefined } | undefined;
}

/** Only a Deployment has the reason in its status, so the Jobs explain the other kinds. */
export function explainMissingPods(workload: Workload | undefined, jobs: readonly Job[]): string | undefined {
  const condition = workload?.status?.conditions?.find((one) => one.reason === waitReason);
  if (condition !== undefined) return condition.message ?? '';
  for (const job of jobs.filter(wantsPods).map((one) => ({ ...one, kind: 'Job' }))) {
    const claim = contestedClaim(job, workload, { findClaim: () => null, services: [] });
    if (claim !== undefined) return describeWait(job, claim);
  }
  return undefined;
}
