/** Applies the preferred node affinity of the pod and of its profile, and `PreferNoSchedule` taints. Pure. */
import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import { tolerates } from '../../controllers/taints/tolerates.ts';
import { matchTerm } from '../../controllers/workloads/node-terms.ts';
import { fewestIsBest, mostIsBest, type Score } from './score.ts';

export function preferredNodes({ addedAffinity }: PluginArguments): Score {
  return ({ affinity }, nodes) => {
    const terms = [
      ...(affinity.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(addedAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
    ];
    if (terms.length === 0) return null;
    const rules = terms.map(({ weight, preference }) => ({ weight, matches: matchTerm(preference) }));
    return mostIsBest(
      nodes.map(({ facts }) =>
        rules.reduce((sum, { weight, matches }) => (matches(facts) ? sum + weight : sum), 0),
      ),
    );
  };
}

export const avoidedTaints: Score = ({ spec }, nodes) =>
  fewestIsBest(
    nodes.map(
      ({ facts }) =>
        facts.taints.filter(
          (taint) => taint.effect === 'PreferNoSchedule' && !tolerates(spec.tolerations, taint),
        ).length,
    ),
  );
