/**
 * Checks the pod templates of deployments, replica sets, daemon sets and stateful sets. The pods of these
 * kinds run until somebody deletes them. (pkg/apis/apps/validation/validation.go) Pure.
 */

import { dnsLabel } from '../../../api/objects/name-rules.ts';
import type {
  DeploymentStrategy,
  RollingUpdateDeployment,
} from '../../../api/schemas/generated/types/api-apps-v1.ts';
import type { PodTemplateSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { LabelSelector } from '../../../api/schemas/generated/types/meta-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkPodTemplate, warnOfPodTemplate } from '../core/pod-template.ts';
import { forbiddenField, invalidValue, notSupported, required } from '../field-errors.ts';
import { inList, isSame, when } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { isEmptySelector, selects } from '../meta/selection.ts';
import { overDefaults, withDefaults } from '../meta/set-defaults.ts';

/** Checks the template of a deployment or a replica set. */
export function checkReplicaTemplate({ selector, template, replicas }: ReplicaSpec): FieldError[] {
  const field = 'spec.template';
  const matches = selects(selector, template?.metadata?.labels);
  if (matches === null) return [invalidValue('spec.selector', selector, 'invalid label selector')];
  return [
    ...(matches ? [] : [labelsError(template, field)]),
    ...checkPodTemplate(template, field),
    ...((replicas ?? 0) > 1 ? checkSharedDisks(template, `${field}.spec.volumes`) : []),
    ...checkRunsForever(template, `${field}.spec`, 'ReplicaSet'),
  ];
}

interface ReplicaSpec {
  readonly selector?: LabelSelector | undefined;
  readonly template?: PodTemplateSpec | undefined;
  readonly replicas?: number | undefined;
}

export function labelsError(template: PodTemplateSpec | undefined, field: string): FieldError {
  const why = '`selector` does not match template `labels`';
  return invalidValue(`${field}.metadata.labels`, template?.metadata?.labels, why);
}

/** @param kind the kind that the message names */
export function checkRunsForever(
  template: PodTemplateSpec | undefined,
  field: string,
  kind: string,
): FieldError[] {
  const { restartPolicy = '', activeDeadlineSeconds } = template?.spec ?? {};
  const deadline = `${field}.activeDeadlineSeconds`;
  return [
    ...when(restartPolicy !== 'Always', notSupported(`${field}.restartPolicy`, restartPolicy, ['Always'])),
    ...when(
      !(activeDeadlineSeconds === undefined || activeDeadlineSeconds === null),
      forbiddenField(deadline, `activeDeadlineSeconds in ${kind} is not Supported`),
    ),
  ];
}

/** Checks that disks of Google Compute Engine are mounted read-only, because several pods share them. */
export function checkSharedDisks(template: PodTemplateSpec | undefined, field: string): FieldError[] {
  const why =
    'must be true for replicated pods > 1; GCE PD can only be mounted on multiple machines if it is read-only';
  return inList(template?.spec?.volumes, field, ({ gcePersistentDisk: disk }, at) =>
    when(!!disk && !disk.readOnly, invalidValue(`${at}.gcePersistentDisk.readOnly`, false, why)),
  );
}

/**
 * Checks that there is a selector, and that it is not empty.
 * @param emptyWords the message for an empty selector
 */
export function checkOwnSelector(
  selector: LabelSelector | null | undefined,
  emptyWords: string,
): FieldError[] {
  const field = 'spec.selector';
  if (!selector) return [required(field)];
  return [
    ...checkLabelSelector(selector, field),
    ...when(isEmptySelector(selector), invalidValue(field, selector, emptyWords)),
  ];
}

/**
 * Returns the warnings for the template if the object is new or its spec has changed.
 * @param old null if the object is being created
 */
export function warnOfTemplate(
  next: Templated,
  old: Templated | null,
  field = 'spec.template',
): readonly string[] {
  const { template } = next.spec ?? {};
  if (!template || (old !== null && isSame(next.spec, old.spec))) return [];
  return warnOfPodTemplate(template, field);
}

interface Templated {
  readonly spec?: { readonly template?: PodTemplateSpec | undefined } | undefined;
}

/** Warns if the name of an object is not a DNS label, because the names of its pods begin with this name. */
export function warnOfName(name: string | undefined): string[] {
  const why = dnsLabel(name ?? '');
  if (why.length === 0) return [];
  return [
    `metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: [${why.join(' ')}]`,
  ];
}

/** Sets the default strategy of a deployment or a daemon set. */
export function setStrategyDefaults(
  strategy: DeploymentStrategy | undefined,
  rolling: RollingUpdateDeployment,
): DeploymentStrategy {
  const filled = withDefaults(strategy ?? {}, { type: 'RollingUpdate' });
  if (filled.type !== 'RollingUpdate') return filled;
  return { ...filled, rollingUpdate: overDefaults(filled.rollingUpdate, rolling) };
}
