/** Daemon sets. (pkg/apis/apps, pkg/registry/apps/daemonset) Pure. */
import type {
  DaemonSet,
  DaemonSetSpec,
  DaemonSetUpdateStrategy,
  RollingUpdateDaemonSet,
} from '../../../api/schemas/generated/types/api-apps-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkPodTemplate, setPodTemplateDefaults } from '../core/pod-template.ts';
import { invalidValue, notSupportedGo, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkAllNotNegative, checkUnchanged, isSame, when } from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';
import { amountOf, checkAtMost100Percent, checkIntOrPercent } from '../meta/int-or-percent.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { isEmptySelector, selects } from '../meta/selection.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkCollisions } from './replica-status.ts';
import {
  checkRunsForever,
  checkSharedDisks,
  labelsError,
  setStrategyDefaults,
  warnOfTemplate,
} from './templates.ts';

export const daemonSets = kindStrategy<DaemonSet>({
  countsGenerations: true,
  hasStatus: true,
  setDefaults: (object) => withChanged(object, { spec: setSpecDefaults }),
  prepareCreate: (object) => withTemplateGeneration(object, Math.max(1, templateGenerationOf(object))),
  prepareUpdate: (next, old) => {
    const isChanged = !isSame(next.spec?.template, old.spec?.template);
    return withTemplateGeneration(next, templateGenerationOf(old) + (isChanged ? 1 : 0));
  },
  check: ({ spec }) => (spec ? checkSpec(spec) : []),
  checkUpdate: (next, old) => checkUnchanged(next.spec?.selector, old.spec?.selector, 'spec.selector'),
  checkStatusUpdate: (next, old) => [
    ...checkAllNotNegative(
      next.status,
      'status',
      'currentNumberScheduled',
      'numberMisscheduled',
      'desiredNumberScheduled',
      'numberReady',
      'observedGeneration',
      'updatedNumberScheduled',
      'numberAvailable',
      'numberUnavailable',
      'collisionCount',
    ),
    ...checkCollisions(next.status, old.status),
  ],
  warn: (next, old) => warnOfTemplate(next, old),
});

/**
 * The annotation that replaced the field `spec.templateGeneration`. The server raises it when the template
 * changes. An update by a client cannot change it.
 */
const templateGeneration = 'deprecated.daemonset.template.generation';

function templateGenerationOf({ metadata }: DaemonSet): number {
  const text = metadata?.annotations?.[templateGeneration] ?? '';
  return /^\d{1,15}$/.test(text) ? Number(text) : 0;
}

function withTemplateGeneration(object: DaemonSet, generation: number): DaemonSet {
  const { [templateGeneration]: _, ...others } = object.metadata?.annotations ?? {};
  const own = generation > 0 ? { [templateGeneration]: String(generation) } : {};
  return { ...object, metadata: { ...object.metadata, annotations: { ...own, ...others } } };
}

function setSpecDefaults(spec: DaemonSetSpec): DaemonSetSpec {
  const filled = withDefaults<DaemonSetSpec>(
    { ...spec, updateStrategy: setStrategyDefaults(spec.updateStrategy, { maxUnavailable: 1, maxSurge: 0 }) },
    { revisionHistoryLimit: 10 },
  );
  return withChanged(filled, { template: setPodTemplateDefaults });
}

function checkSpec(spec: DaemonSetSpec): FieldError[] {
  const { selector, template } = spec;
  const words = 'empty selector is invalid for daemonset';
  return [
    ...checkLabelSelector(selector, 'spec.selector'),
    ...(selects(selector, template?.metadata?.labels) === false
      ? [labelsError(template, 'spec.template')]
      : []),
    ...when(selector && isEmptySelector(selector), invalidValue('spec.selector', selector, words)),
    ...checkPodTemplate(template, 'spec.template'),
    ...checkSharedDisks(template, 'spec.template.spec.volumes'),
    ...checkRunsForever(template, 'spec.template.spec', 'DaemonSet'),
    ...checkAllNotNegative(spec, 'spec', 'minReadySeconds'),
    ...checkStrategy(spec.updateStrategy ?? {}),
    ...checkAllNotNegative(spec, 'spec', 'revisionHistoryLimit'),
  ];
}

function checkStrategy({ type = '', rollingUpdate }: DaemonSetUpdateStrategy): FieldError[] {
  const field = 'spec.updateStrategy';
  switch (type) {
    case 'OnDelete':
      return [];
    case 'RollingUpdate':
      if (!rollingUpdate) return [required(`${field}.rollingUpdate`)];
      return checkRollingUpdate(rollingUpdate, `${field}.rollingUpdate`);
    default: {
      const shown = goStruct({ Type: type, RollingUpdate: rollingUpdate });
      return [notSupportedGo(field, shown, ['RollingUpdate', 'OnDelete'])];
    }
  }
}

/** Checks that `maxUnavailable` and `maxSurge` are valid amounts, and that exactly one of them is not 0. */
function checkRollingUpdate(
  { maxUnavailable, maxSurge }: RollingUpdateDaemonSet,
  field: string,
): FieldError[] {
  const [unavailable, surge] = [`${field}.maxUnavailable`, `${field}.maxSurge`];
  const [hasUnavailable, hasSurge] = [amountOf(maxUnavailable) !== 0, amountOf(maxSurge) !== 0];
  const both = 'may not be set when maxUnavailable is non-zero';
  return [
    ...checkIntOrPercent(maxUnavailable, unavailable),
    ...checkIntOrPercent(maxSurge, surge),
    ...checkAtMost100Percent(maxUnavailable, unavailable),
    ...checkAtMost100Percent(maxSurge, surge),
    ...when(hasUnavailable && hasSurge, invalidValue(surge, maxSurge ?? 0, both)),
    ...when(!hasUnavailable && !hasSurge, required(unavailable, 'cannot be 0 when maxSurge is 0')),
  ];
}
