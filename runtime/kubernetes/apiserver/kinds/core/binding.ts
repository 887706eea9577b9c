/**
 * `pods/binding` assigns a pod to a node, which is possible only once. (pkg/registry/core/pod/storage,
 * BindingREST) Pure.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { Binding, Pod, PodCondition } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError, conflict, invalid } from '../../../api/status.ts';
import { checkLabels } from '../meta/label-selector.ts';

/**
 * @param now the time for the condition `PodScheduled`
 * @throws ApiError if the binding names no node, or the pod cannot be bound
 */
export function bindPod(pod: ApiObject, binding: ApiObject, now: string): ApiObject {
  const { target, metadata } = binding as unknown as Binding;
  checkTarget(target);
  const why = whyNotBound(pod, binding);
  const name = pod.metadata.name ?? '';
  if (why !== '') throw conflict({ group: '', resource: 'pods/binding' }, name, why);
  const { spec, status } = pod as unknown as Pod;
  const annotations = { ...(pod.metadata.annotations as object), ...metadata?.annotations };
  const added = metadata?.labels;
  const errors = checkLabels(added ?? {}, 'metadata.labels');
  if (errors.length > 0) throw invalid({ group: '', kind: 'Binding' }, name, errors);
  const { nominatedNodeName: _, ...unnominated } = status ?? {};
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      ...(Object.keys(annotations).length > 0 && { annotations }),
      ...(added && { labels: { ...pod.metadata.labels, ...added } }),
    },
    spec: { ...spec, nodeName: target.name },
    status: { ...unnominated, conditions: scheduled(status?.conditions ?? [], now) },
  };
}

function checkTarget(target: Binding['target'] | undefined): void {
  const { kind = '', name = '' } = target ?? {};
  const errors = [
    ...(kind === '' || kind === 'Node'
      ? []
      : [`target.kind: Unsupported value: ${JSON.stringify(kind)}: supported values: "Node", "<empty>"`]),
    ...(name === '' ? ['target.name: Required value'] : []),
  ];
  if (errors.length === 0) return;
  throw new ApiError('InternalError', errors.length === 1 ? (errors[0] as string) : `[${errors.join(', ')}]`);
}

/** Returns why the pod cannot be bound; '' if it can. */
function whyNotBound(pod: ApiObject, binding: ApiObject): string {
  const { spec } = pod as unknown as Pod;
  const { uid = '', resourceVersion = '' } = binding.metadata;
  const { name, deletionTimestamp } = pod.metadata;
  if (uid !== '' && uid !== pod.metadata.uid) {
    return `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${pod.metadata.uid}`;
  }
  if (resourceVersion !== '' && resourceVersion !== pod.metadata.resourceVersion) {
    return `Precondition failed: ResourceVersion in precondition: ${resourceVersion}, ResourceVersion in object meta: ${pod.metadata.resourceVersion}`;
  }
  if (deletionTimestamp !== undefined) return `pod ${name} is being deleted, cannot be assigned to a host`;
  const node = spec?.nodeName ?? '';
  if (node !== '') return `pod ${name} is already assigned to node ${JSON.stringify(node)}`;
  return (spec?.schedulingGates ?? []).length === 0 ? '' : `pod ${name} has non-empty .spec.schedulingGates`;
}

function scheduled(conditions: readonly PodCondition[], now: string): readonly PodCondition[] {
  const before = conditions.find(({ type }) => type === 'PodScheduled');
  const lastTransitionTime = before?.status === 'True' ? before.lastTransitionTime : now;
  const condition = { type: 'PodScheduled', status: 'True', lastTransitionTime };
  return before === undefined
    ? [...conditions, condition]
    : conditions.map((one) => (one === before ? condition : one));
}
