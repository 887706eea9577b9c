/** Decides whether the site's application serves, and where. All workloads together count as one. Pure. */

import type { Problem } from '../../base/problems/problem.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { SiteFacts } from '../../machine/console/summary.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { parseKey } from '../manifests/objects/object-key.ts';
import { applicationProblems, hasEnded, idOf, isWatched, ownerOf } from '../problems/application-problems.ts';
import { type Circumstances, observeWorkloads } from '../problems/observed-workloads.ts';
import { mayBeStart } from '../problems/site-problems.ts';
import { findAddresses, type List } from './addresses.ts';

export interface Seen {
  readonly list: List;
  /** The keys of the objects that the manifests have. */
  readonly wanted: readonly string[];
  readonly circumstances: Circumstances;
  /** This node's address. */
  readonly host: string;
  /** The present problems of this node, also those that have not lasted for their delay. */
  readonly nodeProblems: readonly Problem[];
}

const maxAddresses = 3;

export function describeApplication(
  seen: Seen,
): Pick<SiteFacts, 'application' | 'needsLostMachine' | 'addresses'> {
  const { list, wanted, circumstances, host, nodeProblems } = seen;
  const [deployments, statefulSets] = [list(resources.deployments), list(resources.statefulSets)];
  const [daemonSets, pods] = [list(resources.daemonSets), list(resources.pods)];
  const all = observeWorkloads({ deployments, statefulSets, daemonSets, pods, cronJobs: [] }, circumstances);
  const problems = applicationProblems(all);
  const down = problems.filter(({ code }) => code === 'ApplicationDown');
  const addressesOf = findAddresses(list, host);
  const active = pods.filter((pod) => isWatched(pod) && !hasEnded(pod) && ownerOf(pod).kind !== 'Job');
  const scalable = [...deployments, ...statefulSets].filter(isWatched);
  const offered = scalable.map(({ metadata, spec }) =>
    addressesOf({ metadata: { ...metadata, labels: spec?.selector?.matchLabels ?? {} } }),
  );
  // An operator or the manifests may want no pod of a part that visitors do not use.
  const isScaledDown = scalable.some(
    ({ metadata, spec }, index) =>
      spec?.replicas === 0 &&
      !metadata.ownerReferences?.length &&
      (metadata.labels?.[partOfLabel] === undefined || offered[index]?.length),
  );
  const decide = (): SiteFacts['application'] => {
    if (down.some((one) => !mayBeStart(one))) return 'down';
    if (isScaledDown || problems.some(({ code }) => code === 'ApplicationStopped')) return 'stopped';
    if (down.length > 0 || lacksWorkload(list, wanted)) return 'starting';
    if (active.length === 0) return scalable.length > 0 ? 'stopped' : 'none';
    // Such as a route without pods. The status has it only after its delay.
    const isBlocked = nodeProblems.some(({ severity, isHealth }) => severity === 'critical' && isHealth);
    return isBlocked ? 'starting' : 'running';
  };
  // A path can be a credential.
  const origins = [...offered.flat(), ...active.flatMap(addressesOf)].map((one) =>
    one.replace(/(?<=[^/])\/(?!\/).*/, ''),
  );
  const pagesFirst = [...new Set(origins)].sort(
    (a, b) => Number(b.includes('//')) - Number(a.includes('//')),
  );
  return {
    application: decide(),
    needsLostMachine: down.some(({ lostMachines }) => lostMachines !== undefined),
    addresses: pagesFirst.slice(0, maxAddresses),
  };
}

/** A release creates some workloads only after its Jobs, and brings deleted ones back only after a while. */
function lacksWorkload(list: List, wanted: readonly string[]): boolean {
  const { deployments, statefulSets, daemonSets } = resources;
  const kinds = {
    Deployment: list(deployments),
    StatefulSet: list(statefulSets),
    DaemonSet: list(daemonSets),
  };
  const present = new Set(
    Object.entries(kinds).flatMap(([kind, all]) =>
      all.map(({ metadata: { namespace = '', name = '' } }) => idOf({ kind, namespace, name })),
    ),
  );
  return wanted
    .map(parseKey)
    .some((one) => one.group === 'apps' && one.kind in kinds && !present.has(idOf(one)));
}
