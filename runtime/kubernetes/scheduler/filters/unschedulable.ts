/** Keeps pods away from cordoned nodes, and from those that cannot write the cluster's release. Pure. */
import { minorOf, servedRelease } from '../../../base/kubernetes-release.ts';
import { tolerates } from '../rules/tolerations.ts';
import { type Filter, fits } from './filter.ts';

const cordoned = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' };
const isCordoned = ['node(s) were unschedulable'];
const isOutdated = ['node(s) need an update of Trivet'];

export const unschedulable: Filter = {
  helpedBy: [],
  prepare: ({ spec }) => {
    const [isTolerant, served] = [tolerates(spec.tolerations, cordoned), servedRelease()];
    return ({ facts: { release = served, isUnschedulable } }) => {
      if (release !== served && minorOf(release) < minorOf(served)) return isOutdated;
      return isUnschedulable && !isTolerant ? isCordoned : fits;
    };
  },
};
