/** Keeps pods away from cordoned nodes. Pure. */
import { tolerates } from '../rules/tolerations.ts';
import { type Filter, fits } from './filter.ts';

const cordoned = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
const isCordoned = ['node(s) were unschedulable'];

export const unschedulable: Filter = {
  helpedBy: [],
  prepare: ({ spec }) => {
    const isTolerant = tolerates(spec.tolerations, cordoned);
    return ({ facts }) => (facts.isUnschedulable && !isTolerant ? isCordoned : fits);
  },
};
