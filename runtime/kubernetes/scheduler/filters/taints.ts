/** Keeps pods away from nodes with taints that they do not tolerate. Pure. */
import { tolerates } from '../rules/tolerations.ts';
import { type Filter, fits } from './filter.ts';

export const taints: Filter = {
  helpedBy: [],
  prepare:
    ({ spec }) =>
    (node) => {
      for (const taint of node.facts.taints) {
        if (taint.effect === 'PreferNoSchedule' || tolerates(spec.tolerations, taint)) continue;
        return [`node(s) had untolerated taint {${taint.key}: ${taint.value ?? ''}}`];
      }
      return fits;
    },
};
