/** Jobs. (pkg/apis/batch, pkg/registry/batch/job) Pure. */
import { dnsLabel } from '../../../api/objects/name-rules.ts';
import type { Job, JobSpec } from '../../../api/schemas/generated/types/api-batch-v1.ts';
import type {
  Container,
  PodSpec,
  PodTemplateSpec,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import { withoutUndefined } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { warnOfName, warnOfTemplate } from '../apps/templates.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkUnchanged, isSame } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { hasCondition } from './job-conditions.ts';
import { checkSelector, withSelector } from './job-selector.ts';
import { checkJobSpec, setJobTemplateDefaults, warnOfJobSpec } from './job-spec.ts';
import { checkJobStatus } from './job-status.ts';

export const jobs = kindStrategy<Job>({
  countsGenerations: true,
  hasStatus: true,
  orphansDependents: true,
  setDefaults: setJobDefaults,
  prepareCreate: withSelector,
  check: checkJob,
  checkUpdate: (next, old) => (next.spec && old.spec ? checkFixed(next.spec, old.spec, hasStarted(old)) : []),
  checkStatusUpdate: checkJobStatus,
  warn: (next, old) => [
    ...(old === null ? warnOfName(next.metadata?.name) : []),
    ...(next.spec ? warnOfJobSpec(next.spec, 'spec') : []),
    ...warnOfTemplate(next, old),
  ],
});

/** The largest int32. It is the default `backoffLimit` of a job that has a limit for each index. */
const noLimit = 2 ** 31 - 1;

function setJobDefaults(job: Job): Job {
  if (!job.spec) return job;
  const { completions, parallelism, backoffLimitPerIndex, podFailurePolicy } = job.spec;
  const isOpen = (completions ?? null) === null && (parallelism ?? null) === null;
  const spec = withDefaults<JobSpec>(setJobTemplateDefaults(job.spec), {
    ...(isOpen ? { completions: 1 } : {}),
    parallelism: 1,
    backoffLimit: (backoffLimitPerIndex ?? null) === null ? 6 : noLimit,
    completionMode: 'NonIndexed',
    suspend: false,
    manualSelector: false,
    podReplacementPolicy: podFailurePolicy ? 'Failed' : 'TerminatingOrFailed',
  });
  const labels = spec.template?.metadata?.labels;
  const isNamed = Object.keys(job.metadata?.labels ?? {}).length > 0;
  return { ...job, spec, ...(labels && !isNamed ? { metadata: { ...job.metadata, labels } } : {}) };
}

function checkJob(job: Job): FieldError[] {
  if (!job.spec) return [];
  const { selector } = job.spec;
  return [
    ...checkJobSpec(job.spec, 'spec'),
    ...(selector ? checkLabelSelector(selector, 'spec.selector') : [required('spec.selector')]),
    ...checkSelector(job),
    ...checkHostNames(job),
  ];
}

/**
 * Checks the host names of the pods of an indexed job. A host name consists of the job's name and the pod's
 * index. It must be a valid DNS label even for the largest index.
 */
function checkHostNames({ metadata, spec }: Job): FieldError[] {
  const { completions = 0, completionMode } = spec ?? {};
  if (completionMode !== 'Indexed' || completions <= 0) return [];
  const longest = `${metadata?.name ?? ''}-${completions - 1}`;
  if (dnsLabel(longest).length === 0) return [];
  const why = `will not able to create pod with invalid DNS label: ${longest}`;
  return [invalidValue('metadata.name', metadata?.name ?? '', why)];
}

/**
 * Returns whether the job's template is fixed. It can change before the first start, and also
 * while the job is suspended and has no active pods.
 */
function hasStarted({ spec, status }: Job): boolean {
  if (spec?.suspend !== true) return true;
  const { startTime, active = 0 } = status ?? {};
  return active > 0 || (Boolean(startTime) && !hasCondition(status ?? {}, 'Suspended'));
}

function checkFixed(next: JobSpec, old: JobSpec, isStarted: boolean): FieldError[] {
  const template = isStarted ? old.template : withPlacementOf(next.template, old.template);
  return [
    ...checkCompletions(next, old),
    ...checkUnchanged(next.selector, old.selector, 'spec.selector'),
    ...checkUnchanged(next.template, template, 'spec.template'),
    ...(
      ['completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy'] as const
    ).flatMap((name) => checkUnchanged(next[name], old[name], `spec.${name}`)),
  ];
}

function checkCompletions(next: JobSpec, old: JobSpec): FieldError[] {
  const field = 'spec.completions';
  if (next.completionMode !== 'Indexed') return checkUnchanged(next.completions, old.completions, field);
  const { completions, parallelism } = next;
  if (isSame(completions, old.completions) || (completions ?? null) === null || completions === parallelism)
    return [];
  return [invalidValue(field, completions, 'can only be modified in tandem with spec.parallelism')];
}

/**
 * Returns the old template with the new values of the fields that may change before the first start: labels,
 * annotations, and the fields that decide on which nodes the pods run. So may the resources of containers.
 */
function withPlacementOf(
  next: PodTemplateSpec | undefined,
  old: PodTemplateSpec | undefined,
): PodTemplateSpec | undefined {
  if (!next?.spec || !old?.spec) return old;
  const { nodeSelector, tolerations, schedulingGates, affinity } = next.spec;
  const { nodeAffinity: _, ...others } = old.spec.affinity ?? {};
  const nodeAffinity = affinity?.nodeAffinity;
  const kept = { ...others, ...(nodeAffinity ? { nodeAffinity } : {}) };
  const isEmpty = Object.keys(kept).length === 0 && !affinity;
  const { labels, annotations } = next.metadata ?? {};
  return withoutUndefined({
    ...old,
    metadata: withoutUndefined({ ...old.metadata, labels, annotations }),
    spec: withoutUndefined({
      ...withResourcesOf(next.spec, old.spec),
      nodeSelector,
      tolerations,
      schedulingGates,
      affinity: isEmpty ? undefined : kept,
    }),
  });
}

function withResourcesOf(next: PodSpec, old: PodSpec): PodSpec {
  const from = (sized: readonly Container[] | undefined) => (containers: readonly Container[]) =>
    containers.map((one, index) => ({ ...one, resources: sized?.[index]?.resources }));
  return withChanged(old, { containers: from(next.containers), initContainers: from(next.initContainers) });
}
