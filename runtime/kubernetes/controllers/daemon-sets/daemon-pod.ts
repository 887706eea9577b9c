/**
 * Makes the pods of a DaemonSet. The scheduler binds each of them to the node that its affinity names.
 * (pkg/controller/daemon/util) Pure.
 */
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import type { DaemonSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { PodSpec, PodTemplateSpec, Toleration } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podOf } from '../workloads/make-pods.ts';
import { withLabel } from '../workloads/pod-template.ts';
import { revisionLabel } from '../workloads/revisions.ts';

const generationLabel = 'pod-template-generation';
const generationAnnotation = 'deprecated.daemonset.template.generation';
const nodeNameField = 'metadata.name';

export function daemonPod(set: ObjectLike<DaemonSet>, nodeName: string, hash: string): ApiObject {
  const { template = {} } = set.spec ?? {};
  const generation = set.metadata.annotations?.[generationAnnotation] ?? '';
  const spec = withNode(daemonSpec(template), nodeName);
  const labelled = withLabel({ ...template, spec }, revisionLabel, hash);
  return podOf(set, generation === '' ? labelled : withLabel(labelled, generationLabel, generation));
}

/**
 * Returns the pod spec of the template, with the tolerations that keep daemons running on a node with
 * problems.
 */
export function daemonSpec({ spec = { containers: [] } }: PodTemplateSpec): PodSpec {
  const { tolerations = [], hostNetwork } = spec;
  const added = [
    tolerationOf('not-ready', 'NoExecute'),
    tolerationOf('unreachable', 'NoExecute'),
    ...['disk-pressure', 'memory-pressure', 'pid-pressure', 'unschedulable'].map((name) =>
      tolerationOf(name, 'NoSchedule'),
    ),
    ...(hostNetwork === true ? [tolerationOf('network-unavailable', 'NoSchedule')] : []),
  ];
  const isReplaced = ({ key, effect, operator }: Toleration): boolean =>
    added.some((one) => one.key === key && one.effect === effect && one.operator === operator);
  return { ...spec, tolerations: [...tolerations.filter((one) => !isReplaced(one)), ...added] };
}

function tolerationOf(problem: string, effect: string): Toleration {
  return { key: `node.kubernetes.io/${problem}`, operator: 'Exists', effect };
}

/**
 * Binds the pod to a node by its required node affinity. The template's own required node affinity is
 * replaced, because `fitOf` has already checked it.
 */
function withNode(spec: PodSpec, nodeName: string): PodSpec {
  const term = { matchFields: [{ key: nodeNameField, operator: 'In', values: [nodeName] }] };
  const required = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } };
  const nodeAffinity = { ...spec.affinity?.nodeAffinity, ...required };
  return { ...spec, affinity: { ...spec.affinity, nodeAffinity } };
}

/** The node on which the pod runs, or to which it will be bound; '' if there is none. */
export function nodeOf(pod: PodObject): string {
  const bound = pod.spec?.nodeName ?? '';
  if (bound !== '') return bound;
  const required = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = required?.nodeSelectorTerms ?? [];
  const field = terms.flatMap(({ matchFields = [] }) => matchFields).find(({ key }) => key === nodeNameField);
  return (field?.values ?? [])[0] ?? '';
}
