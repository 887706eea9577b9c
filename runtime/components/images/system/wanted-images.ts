/** Finds the images that pods, workloads and releases need. */
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { DeploymentSpec } from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJobSpec, JobStatus } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type {
  ConfigMap,
  PodSpec,
  PodStatus,
} from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isFinished } from '../../../kubernetes/apiserver/kinds/batch/job-conditions.ts';
import type { ApiClient, Listed } from '../../../kubernetes/client/api-client.ts';
import { type Resource, resources } from '../../../kubernetes/client/object-ref.ts';
import { systemHost } from '../../../kubernetes/node/images/site-source.ts';
import { isReference } from '../../../kubernetes/node/registries/reference.ts';
import { trialLabel } from '../../manifest-labels.ts';
import { canonicalName } from '../store/record.ts';

/** The fields of all kinds in `wantingLists` that are read here. */
interface Wanting {
  readonly spec: Partial<PodSpec & DeploymentSpec & CronJobSpec>;
  readonly status: Pick<PodStatus, 'phase'> & JobStatus;
  readonly data: ConfigMap['data'];
}

export const workloadResources: readonly Resource<object>[] = [
  resources.pods,
  resources.deployments,
  resources.replicaSets,
  resources.replicationControllers,
  resources.statefulSets,
  resources.daemonSets,
  resources.jobs,
  resources.cronJobs,
];
export const trialRecords = { ...resources.configMaps, namespace: 'kube-system', labelSelector: trialLabel };
export const wantingLists: readonly Listed[] = [
  ...workloadResources.map((resource) => ({ ...resource, namespace: '' })),
  trialRecords,
];

export async function readWanted(client: ApiClient, lists = wantingLists): Promise<readonly string[]> {
  const names: (readonly string[])[] = [];
  for (const list of lists) names.push(wantedBy((await client.list(list)).items));
  return copiedNames(names.flat());
}

/** @param objects items of `wantingLists` */
export function wantedBy(objects: readonly (ObjectLike<Wanting> | null)[]): readonly string[] {
  return copiedNames(
    objects.flatMap((object) => (object === null || isHistory(object) ? [] : imagesIn(object))),
  );
}

/** Returns sorted, complete names. Leaves out the images of addons, which must match their node's agent. */
export function copiedNames(references: readonly string[]): readonly string[] {
  const names = [...new Set(references)].filter((one) => one !== '' && isReference(one)).map(canonicalName);
  return [...new Set(names)].filter((name) => !name.startsWith(`${systemHost}/addons/`)).sort();
}

/** Finished pods and Jobs, and the old ReplicaSets of Deployments, start no more containers. */
function isHistory({ metadata, spec, status = {} }: ObjectLike<Wanting>): boolean {
  const isOfDeployment = (metadata.ownerReferences ?? []).some(({ kind }) => kind === 'Deployment');
  const hasEnded = ['Succeeded', 'Failed'].includes(status.phase ?? '') || isFinished(status);
  return hasEnded || (isOfDeployment && spec?.replicas === 0);
}

function imagesIn({ spec, data }: ObjectLike<Wanting>): readonly string[] {
  const specs = [spec, spec?.template?.spec, spec?.jobTemplate?.spec?.template.spec];
  return [...(data?.images ?? '').split(/\s+/), ...specs.flatMap(imagesOfPod)];
}

/** The images of all containers and of all image volumes. */
export function imagesOfPod(spec: Partial<PodSpec> | undefined): readonly string[] {
  const containers = [spec?.initContainers, spec?.containers, spec?.ephemeralContainers].flat();
  return [
    ...containers.flatMap((container) => container?.image || []),
    ...(spec?.volumes ?? []).flatMap(({ image }) => image?.reference || []),
  ];
}
