/** Finds the Deployments whose new pod waits forever for a port that the old pod holds. Pure. */

import {
  booleanAt,
  numberAt,
  objectAt,
  stringAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { replicasOf } from '../../../../runtime/kubernetes/controllers/writers/claim-use.ts';
import type { Application, Finding } from './application.ts';
import { itemsAt } from './pod-templates.ts';

export function checkHostPorts({ pods, site: { expectedNodes } }: Application): readonly Finding[] {
  if (expectedNodes === undefined) return [];
  return pods.flatMap(({ manifest, spec, containers, runs }) => {
    const { object } = manifest;
    if (
      object.kind !== 'Deployment' ||
      !runs ||
      replicasOf(object) < expectedNodes ||
      !startsNewPodFirst(object)
    )
      return [];
    const hasHostNetwork = booleanAt(spec.value, 'hostNetwork') === true;
    const field = hasHostNetwork ? 'containerPort' : 'hostPort';
    const port = containers
      .flatMap((one) => itemsAt(one, 'ports'))
      .find(({ value }) => numberAt(value, field) > 0);
    if (port === undefined && !hasHostNetwork) return [];
    const held = port
      ? `the old pod holds port ${numberAt(port.value, field)} of its machine`
      : 'the old pod holds its ports on the host network';
    return {
      manifest,
      path: port ? [...port.path, field] : [...spec.path, 'hostNetwork'],
      message: `an update ${port ? 'never finishes' : 'may never finish'}, because ${held}, and cluster.expect: ${expectedNodes} leaves no other machine for the new pod: set "strategy: { type: Recreate }".`,
      // A larger cluster often has spare machines.
      isCertain: port !== undefined && expectedNodes === 1,
    };
  });
}

/** Kubernetes rounds `maxUnavailable` down, and makes it 1 if `maxSurge` is 0 too. */
export function startsNewPodFirst(deployment: object): boolean {
  if (stringAt(deployment, 'spec', 'strategy', 'type') === 'Recreate') return false;
  const { maxUnavailable = '25%', maxSurge = '25%' } = objectAt(
    deployment,
    'spec',
    'strategy',
    'rollingUpdate',
  );
  const podsOf = (amount: unknown): number =>
    typeof amount === 'string'
      ? (Number.parseInt(amount, 10) * replicasOf(deployment)) / 100
      : Number(amount);
  return podsOf(maxUnavailable) < 1 && podsOf(maxSurge) > 0;
}
