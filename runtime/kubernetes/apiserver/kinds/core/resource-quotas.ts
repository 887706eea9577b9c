/**
 * Resource quotas: how much all objects of a namespace may request together. (pkg/apis/core/validation) Pure.
 */
import { compareQuantities, roundUpToMilli } from '../../../api/quantities.ts';
import type {
  ResourceQuota,
  ResourceQuotaSpec,
  ScopedResourceSelectorRequirement,
} from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidShown, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { when } from '../meta/field-checks.ts';
import { goText } from '../meta/go-syntax.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkQuantities, checkQuotaResourceName, isQuotaResource } from './resource-names.ts';

export const resourceQuotas = kindStrategy<ResourceQuota>({
  hasStatus: true,
  setDefaults,
  check: (object) => checkSpec(object.spec ?? {}),
  checkUpdate: checkScopesKept,
  checkStatusUpdate: checkStatus,
  warn: (object, old) => (old === null ? warnOfLimits(object) : []),
});

const scopes = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'PriorityClass',
  'CrossNamespacePodAffinity',
];
const claimScope = 'VolumeAttributesClass';
const ofClaims = new Set(['persistentvolumeclaims', 'requests.storage']);
const opposites = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const;
const ofPods = new Set([
  'cpu',
  'memory',
  'limits.cpu',
  'limits.memory',
  'requests.cpu',
  'requests.memory',
  'pods',
]);

function setDefaults(quota: ResourceQuota): ResourceQuota {
  return withChanged(quota, {
    spec: (spec) => withChanged(spec, { hard: roundUpToMilli }),
    status: (status) => withChanged(status, { hard: roundUpToMilli, used: roundUpToMilli }),
  });
}

function checkSpec(spec: ResourceQuotaSpec): readonly FieldError[] {
  const hard = Object.keys(spec.hard ?? {}).sort();
  return [
    ...checkQuantities(spec.hard, 'spec.hard', checkQuotaResourceName),
    ...checkScopes(spec.scopes ?? [], hard),
    ...checkSelector(spec, hard),
  ];
}

function checkScopes(given: readonly string[], hard: readonly string[]): readonly FieldError[] {
  const shown = goText(given);
  const wrong = (why: string): FieldError => invalidShown('spec.scopes', shown, why);
  return [
    // Report each scope only once, because each error shows the whole list, which can be long.
    ...[...new Set(given)].flatMap((scope) => [
      ...when(!isScope(scope), wrong('unsupported scope')),
      ...resourcesOutsideScope(scope, hard).map(() => wrong('unsupported scope applied to resource')),
    ]),
    ...contradictions(given).map(() => wrong('conflicting scopes')),
  ];
}

function checkSelector(spec: ResourceQuotaSpec, hard: readonly string[]): readonly FieldError[] {
  const field = 'spec.scopeSelector.matchExpressions';
  const requirements = spec.scopeSelector?.matchExpressions ?? [];
  const shown = goText(spec.scopes);
  const unfitting = invalidValue(field, spec.scopeSelector ?? null, 'unsupported scope applied to resource');
  return [
    ...requirements.flatMap((requirement) => [
      ...when(
        !isScope(requirement.scopeName),
        invalidValue(`${field}.scopeName`, requirement.scopeName, 'unsupported scope'),
      ),
      ...checkOperator(requirement, field),
    ]),
    ...[...new Set(requirements.map(({ scopeName }) => scopeName))]
      .flatMap((scope) => resourcesOutsideScope(scope, hard))
      .map(() => unfitting),
    ...contradictions(requirements.map(({ scopeName }) => scopeName)).map(() =>
      invalidShown(field, shown, 'conflicting scopes'),
    ),
  ];
}

function checkOperator(
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
  field: string,
): readonly FieldError[] {
  const mustExist = scopes.includes(scopeName) && scopeName !== 'PriorityClass' && operator !== 'Exists';
  const why =
    "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity";
  const ofScope = when(mustExist, invalidValue(`${field}.operator`, operator, why));
  switch (operator) {
    case 'In':
    case 'NotIn': {
      const sentence = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
      return [...ofScope, ...when(values.length === 0, required(`${field}.values`, sentence))];
    }
    case 'Exists':
    case 'DoesNotExist': {
      const sentence = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
      const error = invalidValue(`${field}.values`, values, sentence);
      return [...ofScope, ...when(values.length > 0, error)];
    }
    default:
      return [...ofScope, invalidValue(`${field}.operator`, operator, 'not a valid selector operator')];
  }
}

/** Returns the names in `hard` that a quota with this scope cannot limit. */
function resourcesOutsideScope(scope: string, hard: readonly string[]): readonly string[] {
  if (!isScope(scope)) return [];
  if (scope === claimScope) return hard.filter((name) => isQuotaResource(name) && !ofClaims.has(name));
  return hard.filter(
    (name) => isQuotaResource(name) && !(scope === 'BestEffort' ? name === 'pods' : ofPods.has(name)),
  );
}

function contradictions(given: readonly string[]): readonly unknown[] {
  return opposites.filter((pair) => pair.every((scope) => given.includes(scope)));
}

function checkScopesKept(next: ResourceQuota, old: ResourceQuota): readonly FieldError[] {
  const after = next.spec?.scopes ?? [];
  const changed = new Set(after).symmetricDifference(new Set(old.spec?.scopes));
  return when(changed.size > 0, invalidValue('spec.scopes', after, 'field is immutable'));
}

function checkStatus({ status }: ResourceQuota): readonly FieldError[] {
  return [
    ...checkQuantities(status?.hard, 'status.hard', checkQuotaResourceName),
    ...checkQuantities(status?.used, 'status.used', checkQuotaResourceName),
  ];
}

function isScope(name: string): boolean {
  return scopes.includes(name) || name === claimScope;
}

function warnOfLimits({ spec }: ResourceQuota): readonly string[] {
  const hard = spec?.hard ?? {};
  return ['cpu', 'memory', 'ephemeral-storage'].flatMap((name) => {
    const [request, limit] = [`requests.${name}` in hard ? `requests.${name}` : name, `limits.${name}`];
    if (!(limit in hard) || compareQuantities(hard[request], hard[limit]) <= 0) return [];
    return `ResourceQuota ${request} (${hard[request]}) should be less than ${limit} (${hard[limit]})`;
  });
}
