/**
 * Makes the pods and volume claims of a StatefulSet. Each pod has a name that it keeps when it is replaced.
 * (pkg/controller/statefulset/stateful_set_utils.go) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type {
  ControllerRevision,
  StatefulSet,
  StatefulSetSpec,
} from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { PodTemplateSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import { podOf } from '../workloads/make-pods.ts';
import { revisionLabel, storedTemplateOf } from '../workloads/revisions.ts';

const nameLabel = 'statefulset.kubernetes.io/pod-name';
const indexLabel = 'apps.kubernetes.io/pod-index';

export type SetSpec = Partial<StatefulSetSpec>;

export function specOf(set: ObjectLike<StatefulSet>): SetSpec {
  return set.spec ?? {};
}

/** The number at the end of the pod's name; -1 if the name does not belong to the StatefulSet. */
export function ordinalOf(set: ApiObject, { metadata: { name = '' } }: ApiObject): number {
  const prefix = `${set.metadata.name}-`;
  const digits = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return /^(0|[1-9]\d{0,8})$/.test(digits) ? Number(digits) : -1;
}

export function statefulPod(
  set: ApiObject,
  ordinal: number,
  revision: ObjectLike<ControllerRevision>,
): ApiObject {
  const { serviceName, volumeClaimTemplates } = specOf(set);
  const name = `${set.metadata.name}-${ordinal}`;
  const template = templateOf(revision);
  const { generateName: _, ...metadata } = podOf(set, template).metadata;
  const claims = (volumeClaimTemplates ?? []).map(({ metadata: claim }) => ({
    name: claim?.name ?? '',
    persistentVolumeClaim: { claimName: `${claim?.name}-${name}` },
  }));
  const others = (template.spec?.volumes ?? []).filter(
    (volume) => !claims.some((one) => one.name === volume.name),
  );
  const labels = {
    ...metadata.labels,
    [nameLabel]: name,
    [indexLabel]: String(ordinal),
    [revisionLabel]: revision.metadata.name ?? '',
  };
  return {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: { ...metadata, name, labels },
    spec: {
      ...template.spec,
      hostname: name,
      ...(serviceName ? { subdomain: serviceName } : {}),
      ...(claims.length + others.length === 0 ? {} : { volumes: [...others, ...claims] }),
    },
  };
}

/** The claims that a pod with this name uses. */
export function claimsOf(set: ApiObject, podName: string): readonly ApiObject[] {
  const { volumeClaimTemplates, selector, persistentVolumeClaimRetentionPolicy: retention } = specOf(set);
  const isDeletedWithSet = retention?.whenDeleted === 'Delete';
  return (volumeClaimTemplates ?? []).map((template) => {
    const { name, labels, annotations } = template.metadata ?? {};
    return {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: {
        name: `${name}-${podName}`,
        namespace: set.metadata.namespace ?? '',
        labels: { ...labels, ...selector?.matchLabels },
        ...(annotations ? { annotations } : {}),
        ...(isDeletedWithSet ? { ownerReferences: [referenceTo(set)] } : {}),
      },
      spec: template.spec,
    } as ApiObject;
  });
}

/** The template that a revision stores, without the fields that only `kubectl rollout undo` needs. */
function templateOf(revision: ObjectLike<ControllerRevision>): PodTemplateSpec {
  const template = storedTemplateOf(revision);
  const { creationTimestamp: _, ...metadata } = template.metadata ?? {};
  return { ...template, metadata };
}
