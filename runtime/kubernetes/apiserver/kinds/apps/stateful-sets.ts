/** Stateful sets. (pkg/apis/apps, pkg/registry/apps/statefulset) Pure. */
import { dnsLabel, labelKey } from '../../../api/objects/name-rules.ts';
import type {
  StatefulSet,
  StatefulSetSpec,
  StatefulSetUpdateStrategy,
} from '../../../api/schemas/generated/types/api-apps-v1.ts';
import type {
  PersistentVolumeClaim,
  PodTemplateSpec,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { setPodTemplateDefaults } from '../core/pod-template.ts';
import { checkPodSpec } from '../core/pods/check-pod-spec.ts';
import { checkClaimSpec, warnOfClaimSpec } from '../core/volumes/claim-spec.ts';
import { forbiddenField, invalidShown, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkAllNotNegative,
  checkNotNegative,
  checkOneOf,
  checkOptionalName,
  inList,
  isSame,
} from '../meta/field-checks.ts';
import { goStruct } from '../meta/go-syntax.ts';
import { checkLabels } from '../meta/label-selector.ts';
import { selects } from '../meta/selection.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';
import { checkAvailable, checkCollisions, checkReplicaStatus } from './replica-status.ts';
import { checkOwnSelector, checkRunsForever, labelsError, warnOfTemplate } from './templates.ts';

export const statefulSets = kindStrategy<StatefulSet>({
  countsGenerations: true,
  hasStatus: true,
  setDefaults: (object) => withChanged(object, { spec: setSpecDefaults }),
  addConstants: (object) =>
    withChanged(object, { spec: (spec) => withChanged(spec, { volumeClaimTemplates: each(withKind) }) }),
  prepareCreate: withoutMaxUnavailable,
  prepareUpdate: (next, old) =>
    old.spec?.updateStrategy?.rollingUpdate?.maxUnavailable === undefined
      ? withoutMaxUnavailable(next)
      : next,
  check: ({ spec }) => (spec ? checkSpec(spec) : []),
  checkUpdate: checkFixed,
  checkStatusUpdate: (next, old) => [
    ...checkReplicaStatus(
      next.status,
      [
        'replicas',
        'readyReplicas',
        'currentReplicas',
        'updatedReplicas',
        'availableReplicas',
        'observedGeneration',
        'collisionCount',
      ],
      ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'],
    ),
    ...checkAvailable(next.status, 'cannot be greater than status.readyReplicas'),
    ...checkCollisions(next.status, old.status),
  ],
  warn: (next, old) => [
    ...warnOfTemplate(next, old),
    ...(next.spec?.volumeClaimTemplates ?? []).flatMap(({ spec }, index) =>
      // For updates, kube-apiserver names the field with this suffix.
      warnOfClaimSpec(spec ?? {}, `spec.volumeClaimTemplates[${index}]${old === null ? '' : '.Spec'}`),
    ),
    ...((next.spec?.revisionHistoryLimit ?? 0) < 0 ? [keepsAllRevisions] : []),
  ],
});

const keepsAllRevisions =
  'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended';

function setSpecDefaults(spec: StatefulSetSpec): StatefulSetSpec {
  const { persistentVolumeClaimRetentionPolicy: retention, updateStrategy } = spec;
  const filled = withDefaults<StatefulSetSpec>(
    {
      ...spec,
      updateStrategy: setStrategyDefaults(updateStrategy ?? {}),
      persistentVolumeClaimRetentionPolicy: withDefaults(retention ?? {}, {
        whenDeleted: 'Retain',
        whenScaled: 'Retain',
      }),
    },
    { podManagementPolicy: 'OrderedReady', replicas: 1, revisionHistoryLimit: 10 },
  );
  return withChanged(filled, {
    template: setPodTemplateDefaults,
    volumeClaimTemplates: each(setClaimDefaults),
  });
}

function setStrategyDefaults(strategy: StatefulSetUpdateStrategy): StatefulSetUpdateStrategy {
  const filled =
    (strategy.type ?? '') === '' ? { rollingUpdate: {}, ...strategy, type: 'RollingUpdate' } : strategy;
  if (filled.type !== 'RollingUpdate') return filled;
  return withChanged(filled, { rollingUpdate: (rolling) => withDefaults(rolling, { partition: 0 }) });
}

function withKind(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  return { kind: 'PersistentVolumeClaim', apiVersion: 'v1', ...claim };
}

function setClaimDefaults(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  return {
    ...withChanged(claim, { spec: (spec) => withDefaults(spec, { volumeMode: 'Filesystem' }) }),
    status: withDefaults(claim.status ?? {}, { phase: 'Pending' }),
  };
}

/** Removes `maxUnavailable`, which belongs to an alpha feature that is off by default in Kubernetes. */
function withoutMaxUnavailable(object: StatefulSet): StatefulSet {
  return withChanged(object, {
    spec: (spec) =>
      withChanged(spec, {
        updateStrategy: (strategy) =>
          withChanged(strategy, { rollingUpdate: ({ maxUnavailable: _, ...others }) => others }),
      }),
  });
}

function checkSpec(spec: StatefulSetSpec): FieldError[] {
  const { podManagementPolicy: management = '', selector, template, ordinals } = spec;
  const { whenDeleted, whenScaled } = spec.persistentVolumeClaimRetentionPolicy ?? {};
  const retention = 'spec.persistentVolumeClaimRetentionPolicy';
  return [
    ...checkManagement(management),
    ...checkStrategy(spec.updateStrategy ?? {}),
    ...checkOneOf(whenDeleted, `${retention}.whenDeleted`, ['Retain', 'Delete']),
    ...checkOneOf(whenScaled, `${retention}.whenScaled`, ['Retain', 'Delete']),
    ...checkAllNotNegative(spec, 'spec', 'replicas', 'minReadySeconds'),
    ...checkNotNegative(ordinals?.start, 'spec.ordinals.start'),
    ...checkOwnSelector(selector, 'empty selector is invalid for statefulset'),
    ...checkTemplateOfSet(selector, template),
    ...checkStatefulPods(spec),
    ...checkRunsForever(template, 'spec.template.spec', 'StatefulSet'),
  ];
}

function checkManagement(policy: string): FieldError[] {
  const field = 'spec.podManagementPolicy';
  if (policy === '') return [required(field)];
  if (policy === 'OrderedReady' || policy === 'Parallel') return [];
  return [invalidValue(field, policy, "must be 'OrderedReady' or 'Parallel'")];
}

function checkStrategy({ type = '', rollingUpdate }: StatefulSetUpdateStrategy): FieldError[] {
  const field = 'spec.updateStrategy';
  switch (type) {
    case '':
      return [required(field)];
    case 'OnDelete': {
      if (!rollingUpdate) return [];
      const shown = goStruct({
        Partition: rollingUpdate.partition ?? 0,
        MaxUnavailable: rollingUpdate.maxUnavailable,
      });
      const words = "only allowed for updateStrategy 'RollingUpdate'";
      return [invalidShown(`${field}.rollingUpdate`, shown, words)];
    }
    case 'RollingUpdate':
      return checkAllNotNegative(rollingUpdate, `${field}.rollingUpdate`, 'partition');
    default: {
      const shown = goStruct({ Type: type, RollingUpdate: rollingUpdate });
      return [invalidShown(field, shown, "must be 'RollingUpdate' or 'OnDelete'")];
    }
  }
}

/**
 * Checks only the metadata of the template. `checkStatefulPods` checks its spec.
 */
function checkTemplateOfSet(
  selector: StatefulSetSpec['selector'] | undefined,
  template: PodTemplateSpec | undefined,
): FieldError[] {
  const { labels = {}, annotations = {} } = template?.metadata ?? {};
  const matches = selects(selector, labels);
  if (matches === null) return [invalidValue('spec.selector', selector, '')];
  const field = 'spec.template';
  return [
    ...(matches ? [] : [labelsError(template, field)]),
    ...checkLabels(labels, `${field}.labels`),
    ...Object.keys(annotations).flatMap((key) =>
      labelKey(key.toLowerCase()).map((why) => invalidValue(`${field}.annotations`, key, why)),
    ),
  ];
}

function checkFixed(next: StatefulSet, old: StatefulSet): FieldError[] {
  if (isSame(fixedPart(next.spec), fixedPart(old.spec))) return [];
  return [
    forbiddenField(
      'spec',
      `updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden`,
    ),
  ];
}

function fixedPart(spec: StatefulSetSpec | undefined): unknown {
  const changeable = [
    'revisionHistoryLimit',
    'replicas',
    'ordinals',
    'template',
    'updateStrategy',
    'persistentVolumeClaimRetentionPolicy',
    'minReadySeconds',
  ];
  return Object.fromEntries(Object.entries(spec ?? {}).filter(([name]) => !changeable.includes(name)));
}

/** Checks the pods and claims that a StatefulSet will create. */
function checkStatefulPods({
  template,
  serviceName,
  volumeClaimTemplates: claims = [],
}: StatefulSetSpec): readonly FieldError[] {
  // The controller replaces both names, and each volume that has the name of a claim template.
  const { hostname: _, subdomain: __, volumes = [], ...others } = template.spec ?? { containers: [] };
  const names = new Set(claims.map(({ metadata }) => metadata?.name ?? ''));
  const claimed = [...names].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const spec = { ...others, volumes: [...volumes.filter(({ name }) => !names.has(name)), ...claimed] };
  return [
    ...inList(claims, 'spec.volumeClaimTemplates', (claim, at) =>
      checkClaimSpec(claim.spec ?? {}, `${at}.spec`),
    ),
    ...checkOptionalName(dnsLabel, serviceName, 'spec.serviceName'),
    ...checkPodSpec(spec, 'spec.template.spec', { isPod: false, podName: null }),
  ];
}
