/**
 * Checks that the requests of all pods on a node do not exceed what the node can allocate.
 * (pkg/scheduler/framework/plugins/noderesources/fit.go) Pure.
 */
import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import { type Filter, fits } from './filter.ts';

const isFull = ['Too many pods'];

export function resources({ ignoredResources = [], ignoredResourceGroups = [] }: PluginArguments): Filter {
  // Only extended resources can be ignored. Their names have a group, such as `example.com/gpu`.
  const isIgnored = (name: string): boolean =>
    name.includes('/') &&
    (ignoredResources.includes(name) || ignoredResourceGroups.includes(name.slice(0, name.indexOf('/'))));
  return {
    helpedBy: ['podRemoved'],
    prepare: ({ requests }) => {
      const wanted = [...requests]
        .filter(([name, amount]) => amount > 0 && !isIgnored(name))
        .map(([name, amount]) => ({ name, amount }));
      return ({ facts: { allocatable }, podCount, requested }) => {
        let reasons = podCount + 1 > (allocatable.get('pods') ?? 0) ? isFull : fits;
        for (const { name, amount } of wanted) {
          const free = (allocatable.get(name) ?? 0) - (requested.get(name) ?? 0);
          if (amount > free) reasons = [...reasons, `Insufficient ${name}`];
        }
        return reasons;
      };
    },
  };
}
