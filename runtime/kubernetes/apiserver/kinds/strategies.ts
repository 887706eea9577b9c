/** The strategies of all resources. */

import type { AddressRange } from '../../../base/cluster-network.ts';
import type { Strategy } from '../handlers/served-kind.ts';
import type { Resource } from '../resources/resource.ts';
import { coreStrategies } from './core/core-strategies.ts';
import { servicesIn } from './core/services/services.ts';
import { otherStrategies } from './others.ts';

const all = { ...coreStrategies, ...otherStrategies };

/** Throws `Error` if the resource has no strategy, which indicates a bug in Trivet. */
export function strategyOf({ group, resource }: Resource): Strategy {
  const name = `${group}/${resource}`;
  const strategy = Object.hasOwn(all, name) ? all[name] : undefined;
  if (strategy === undefined) throw new Error(`there is no strategy for ${name}`);
  return strategy;
}

/** Like `strategyOf`, but for a cluster with its own range of addresses for Services (`servicesIn`). */
export function strategiesIn(
  range: () => AddressRange,
  prefersDualStack: () => boolean,
): (resource: Resource) => Strategy {
  const services = servicesIn(range, prefersDualStack);
  return (resource) => (isServices(resource) ? services : strategyOf(resource));
}

function isServices({ group, resource }: Resource): boolean {
  return group === '' && resource === 'services';
}
