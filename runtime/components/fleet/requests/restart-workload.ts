/** Answers `trivet fleet restart` in the way of `kubectl rollout restart`. */

import type {
  DeploymentSpec,
  StatefulSetSpec,
} from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { Parameters } from '../format/requests.ts';
import { type Api, findTarget, type Shown } from './find-objects.ts';

export async function restartWorkload(api: Api, parameters: Parameters): Promise<Shown> {
  const target = await findTarget(api, parameters);
  const { kind, name } = target;
  if (name === '' || !['Deployment', 'StatefulSet', 'DaemonSet', 'Pod'].includes(kind))
    throw new Error(
      'Name a Deployment, a StatefulSet, a DaemonSet or one of their pods, such as deploy/till.',
    );
  const object = await api.client.get<{ spec?: Partial<DeploymentSpec & StatefulSetSpec> }>(target);
  if (kind === 'Pod') {
    const { ownerReferences = [], uid = '' } = object.metadata;
    if (!ownerReferences.some((owner) => owner.controller && owner.kind !== 'Job'))
      throw new Error(`The pod ${name} is not restarted, because no workload would replace it.`);
    await api.client.remove(target, { uid });
    return { output: '', text: `The pod ${name} is being replaced.` };
  }
  if (object.spec?.paused || object.spec?.updateStrategy?.type === 'OnDelete')
    throw new Error(
      `The ${kind} ${name} is paused, or has the strategy OnDelete: restart each pod/NAME instead.`,
    );
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(api.time).toISOString() };
  await api.client.patch(target, {
    kind: 'merge',
    body: { spec: { template: { metadata: { annotations } } } },
  });
  return { output: '', text: `The ${kind} ${name} is replacing its pods.` };
}
