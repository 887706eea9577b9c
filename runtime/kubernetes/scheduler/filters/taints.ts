/** Keeps pods away from nodes with taints that they do not tolerate, and from cordoned nodes. Pure. */

import { tolerates } from '../../controllers/taints/tolerates.ts';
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

const cordoned = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
const isCordoned = ['node(s) were unschedulable'];

/** Keeps pods away from cordoned nodes. Pure. */
export const unschedulable: Filter = {
  helpedBy: [],
  prepare: ({ spec }) => {
    const isTolerant = tolerates(spec.tolerations, cordoned);
    return ({ facts }) => (facts.isUnschedulable && !isTolerant ? isCordoned : fits);
  },
};
