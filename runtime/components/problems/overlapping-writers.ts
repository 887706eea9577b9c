/** Finds the Deployments that would run two writers on one claim at their next change. Pure. */
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import { overlapAdvice, overlappingClaim } from '../claim-use.ts';
import type { Workloads } from './application-problems.ts';

export function overlappingWriters({ deployments }: Pick<Workloads, 'deployments'>): readonly Problem[] {
  return deployments.flatMap((deployment) => {
    const claim = overlappingClaim({ ...deployment, kind: 'Deployment' });
    if (claim === undefined) return [];
    const { namespace = '', name } = deployment.metadata ?? {};
    const subject = `Deployment ${namespace}/${name}`;
    const title = `At each change of ${subject}, its old and its new pod both write to the PVC ${claim}.`;
    return problemOf('WritersOverlap', subject, { namespace, title, advice: overlapAdvice });
  });
}
