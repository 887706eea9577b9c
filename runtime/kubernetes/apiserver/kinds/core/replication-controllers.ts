/** Replication controllers, which keep a number of pods running. (pkg/apis/core/validation) Pure. */

import type {
  ReplicationController,
  ReplicationControllerSpec,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkAvailable, checkReplicaStatus } from '../apps/replica-status.ts';
import { checkRunsForever, labelsError, warnOfName } from '../apps/templates.ts';
import { required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkNotNegative, when } from '../meta/field-checks.ts';
import { checkPodTemplate, setPodTemplateDefaults, warnOfPodTemplate } from './pod-template.ts';

export const replicationControllers = kindStrategy<ReplicationController>({
  countsGenerations: true,
  hasStatus: true,
  orphansDependents: true,
  setDefaults,
  check: (object) => checkSpec(object.spec ?? {}),
  checkStatusUpdate: checkStatus,
  warn,
});

function warn(object: ReplicationController, old: ReplicationController | null): readonly string[] {
  if (old !== null && old.metadata?.generation === object.metadata?.generation) return [];
  const { template } = object.spec ?? {};
  return [
    ...(old === null ? warnOfName(object.metadata?.name) : []),
    ...(template === undefined ? [] : warnOfPodTemplate(template, 'spec.template')),
  ];
}

type Labels = Readonly<Record<string, string>>;

function setDefaults(object: ReplicationController): ReplicationController {
  const { metadata, spec = {} } = object;
  const labels = spec.template?.metadata?.labels;
  const orLabels = (given: Labels | undefined) =>
    Object.keys(given ?? {}).length === 0 && labels !== undefined ? labels : given;
  const [own, selector] = [orLabels(metadata?.labels), orLabels(spec.selector)];
  return {
    ...object,
    metadata: { ...object.metadata, ...(own === undefined ? {} : { labels: own }) },
    spec: {
      ...spec,
      replicas: spec.replicas ?? 1,
      ...(selector === undefined ? {} : { selector }),
      ...(spec.template === undefined ? {} : { template: setPodTemplateDefaults(spec.template) }),
    },
  };
}

function checkSpec(spec: ReplicationControllerSpec): readonly FieldError[] {
  return [
    ...checkNotNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...when(Object.keys(spec.selector ?? {}).length === 0, required('spec.selector')),
    ...checkNotNegative(spec.replicas, 'spec.replicas'),
    ...checkTemplate(spec, 'spec.template'),
  ];
}

function checkTemplate(
  { template, selector = {} }: ReplicationControllerSpec,
  field: string,
): readonly FieldError[] {
  if (template === undefined) return [required(field)];
  const labels = template.metadata?.labels ?? {};
  const isSelected = Object.entries(selector).every(([key, value]) => labels[key] === value);
  return [
    ...when(!isSelected, labelsError(template, field)),
    ...checkPodTemplate(template, field),
    ...checkRunsForever(template, `${field}.spec`, 'ReplicationController'),
  ];
}

function checkStatus({ status }: ReplicationController): readonly FieldError[] {
  const parts = ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'] as const;
  const counts = { fullyLabeledReplicas: 0, readyReplicas: 0, availableReplicas: 0, ...status };
  return [
    ...checkReplicaStatus(counts, ['replicas', ...parts, 'observedGeneration'], parts),
    ...checkAvailable(status, 'cannot be greater than readyReplicas'),
  ];
}
