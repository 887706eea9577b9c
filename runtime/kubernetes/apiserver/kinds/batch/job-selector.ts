/**
 * The labels by which a job finds its pods. The server makes them from the job's name and UID.
 * (pkg/registry/batch/job/strategy.go) Pure.
 */

import type { Job } from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { labelsError } from '../apps/templates.ts';
import { invalidValue, required } from '../field-errors.ts';
import { isSame, when } from '../meta/field-checks.ts';
import { selects } from '../meta/selection.ts';

const uidLabel = 'batch.kubernetes.io/controller-uid';

/**
 * Returns the labels with the job's name and UID. Each value is written to two labels: the current one, whose
 * key has a domain prefix, and a legacy one without the prefix.
 */
function ownLabels({ metadata }: Job): Readonly<Record<string, string>> {
  const { uid = '', name = '' } = metadata ?? {};
  const legacy = { 'controller-uid': uid, 'job-name': name };
  return { ...legacy, [uidLabel]: uid, 'batch.kubernetes.io/job-name': name };
}

/**
 * Adds `ownLabels` to the pod template, and a selector for the label with the job's UID. If `manualSelector`
 * is true, the client writes the labels and the selector itself.
 */
export function withSelector(job: Job, sent: Job): Job {
  const { spec, metadata } = job;
  if (!spec) return job;
  const { template } = spec;
  const labels =
    spec.manualSelector === true
      ? template?.metadata?.labels
      : { ...ownLabels(job), ...template?.metadata?.labels };
  // If a job has no labels, kube-apiserver gives it the labels of its pod template each time it reads the
  // job. `setJobDefaults` has already copied the labels, but that was before `ownLabels` were added to the
  // template. So copy them again, unless the client or a webhook has given the job labels of its own.
  const isOpen =
    Object.keys(metadata?.labels ?? {}).length === 0 ||
    (Object.keys(sent.metadata?.labels ?? {}).length === 0 &&
      isSame(metadata?.labels, template?.metadata?.labels));
  const named = isOpen && labels ? { ...job, metadata: { ...metadata, labels } } : job;
  if (spec.manualSelector === true) return named;
  const selector = {
    ...spec.selector,
    matchLabels: { [uidLabel]: metadata?.uid ?? '', ...spec.selector?.matchLabels },
  };
  const withLabels = { ...template, metadata: { ...template?.metadata, labels: labels ?? {} } };
  return { ...named, spec: { ...spec, selector, template: withLabels } };
}

export function checkSelector(job: Job): FieldError[] {
  const { selector, template, manualSelector } = job.spec ?? {};
  return [
    ...(manualSelector === true || !selector ? [] : checkOwnLabels(job)),
    ...(selects(selector, template?.metadata?.labels) === false
      ? [labelsError(template, 'spec.template')]
      : []),
  ];
}

function checkOwnLabels(job: Job): FieldError[] {
  const { selector, template } = job.spec ?? {};
  const labels = template?.metadata?.labels ?? {};
  const expected = ownLabels(job);
  const wrong = Object.entries(expected).flatMap(([key, value]) => {
    const field = `spec.template.metadata.labels[${key}]`;
    const why = `must be '${value}'`;
    // A missing label gets two errors, as in kube-apiserver: it is required, and it has the wrong value.
    const missing = when(!Object.hasOwn(labels, key), required(field, why));
    return labels[key] === value ? [] : [...missing, invalidValue(field, labels, why)];
  });
  if (selects(selector, expected) !== false) return wrong;
  return [...wrong, invalidValue('spec.selector', selector, '`selector` not auto-generated')];
}
