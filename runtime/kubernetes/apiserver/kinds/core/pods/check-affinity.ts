/**
 * Checks the fields `affinity` and `topologySpreadConstraints` of a pod. These fields decide on which nodes,
 * and near which other pods, the pod runs. (pkg/apis/core/validation) Pure.
 */
import { labelKey } from '../../../../api/objects/name-rules.ts';
import type {
  Affinity,
  PodAffinity,
  PodAffinityTerm,
  TopologySpreadConstraint,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, forbiddenField, invalidValue, required } from '../../field-errors.ts';
import {
  checkName,
  checkOneOf,
  checkOptionalOneOf,
  inList,
  repeatTest,
  when,
} from '../../meta/field-checks.ts';
import { checkLabelSelector } from '../../meta/label-selector.ts';
import { namespaceName } from '../../meta/names.ts';
import { checkNodeSelector, checkNodeSelectorTerm } from '../node-selector.ts';

const must = 'requiredDuringSchedulingIgnoredDuringExecution';
const should = 'preferredDuringSchedulingIgnoredDuringExecution';

export function checkAffinity(affinity: Affinity | undefined, field: string): readonly FieldError[] {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity ?? {};
  const nodes = nodeAffinity?.[must];
  const at = `${field}.nodeAffinity`;
  return [
    ...(nodes === undefined ? [] : checkNodeSelector(nodes, `${at}.${must}`)),
    ...inList(nodeAffinity?.[should], `${at}.${should}`, ({ weight, preference }, position) => [
      ...checkWeight(weight, position),
      ...checkNodeSelectorTerm(preference ?? {}, `${position}.preference`, false),
    ]),
    ...checkPodAffinity(podAffinity, `${field}.podAffinity`),
    ...checkPodAffinity(podAntiAffinity, `${field}.podAntiAffinity`),
  ];
}

function checkPodAffinity(affinity: PodAffinity | undefined, field: string): readonly FieldError[] {
  return [
    ...inList(affinity?.[must], `${field}.${must}`, checkTerm),
    ...inList(affinity?.[should], `${field}.${should}`, ({ weight, podAffinityTerm }, at) => [
      ...checkWeight(weight, at),
      ...checkTerm(podAffinityTerm, `${at}.podAffinityTerm`),
    ]),
  ];
}

function checkWeight(weight: number, field: string): readonly FieldError[] {
  const isWrong = !(weight > 0 && weight <= 100);
  return when(isWrong, invalidValue(`${field}.weight`, weight, 'must be in the range 1-100'));
}

function checkTerm(term: PodAffinityTerm, field: string): readonly FieldError[] {
  const { topologyKey = '', labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const mismatched = new Set(mismatchLabelKeys);
  const at = `${field}.topologyKey`;
  return [
    ...checkLabelSelector(labelSelector, `${field}.labelSelector`),
    ...checkLabelSelector(term.namespaceSelector, `${field}.namespaceSelector`),
    ...(term.namespaces ?? []).flatMap((name) => checkName(namespaceName, name, `${field}.namespace`)),
    ...checkKeys(term, 'matchLabelKeys', field),
    ...checkKeys(term, 'mismatchLabelKeys', field),
    ...checkKeysInSelector(term, field),
    ...inList(matchLabelKeys, `${field}.matchLabelKeys`, (key, position) =>
      when(
        mismatched.has(key),
        invalidValue(position, key, 'exists in both matchLabelKeys and mismatchLabelKeys'),
      ),
    ),
    ...when(topologyKey === '', required(at, 'can not be empty')),
    ...checkName(labelKey, topologyKey, at),
  ];
}

function checkKeys(
  term: PodAffinityTerm,
  name: 'matchLabelKeys' | 'mismatchLabelKeys',
  field: string,
): readonly FieldError[] {
  const keys = term[name] ?? [];
  if (keys.length === 0) return [];
  const at = `${field}.${name}`;
  if (term.labelSelector === undefined) {
    return [forbiddenField(at, 'must not be specified when labelSelector is not set')];
  }
  return inList(keys, at, (key, position) => checkName(labelKey, key, position));
}

/**
 * Refuses a selector in which a key from `matchLabelKeys` occurs twice. The server itself adds one expression
 * for each of these keys, so a second expression comes from the client.
 */
function checkKeysInSelector(term: PodAffinityTerm, field: string): readonly FieldError[] {
  const { labelSelector, matchLabelKeys = [] } = term;
  const repeats = repeatTest(Object.keys(labelSelector?.matchLabels ?? {}));
  const positions = new Map(matchLabelKeys.map((key, index) => [key, index]));
  return (labelSelector?.matchExpressions ?? []).flatMap(({ key }) => {
    const index = positions.get(key);
    return when(
      repeats(key) && index !== undefined,
      invalidValue(`${field}[${index}]`, key, 'exists in both matchLabelKeys and labelSelector'),
    );
  });
}

const actions = ['DoNotSchedule', 'ScheduleAnyway'];
const policies = ['Honor', 'Ignore'];

export function checkSpread(
  constraints: readonly TopologySpreadConstraint[] | undefined,
  field: string,
): readonly FieldError[] {
  const last = new Map(
    (constraints ?? []).map((one, index) => [`${one.topologyKey}\0${one.whenUnsatisfiable}`, index]),
  );
  return inList(constraints, field, (constraint, at, index) => {
    const { maxSkew = 0, topologyKey = '', whenUnsatisfiable: action = '', minDomains } = constraint;
    const isRepeated = (last.get(`${topologyKey}\0${action}`) ?? 0) > index;
    const only = `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`;
    const hasDomains = minDomains !== undefined;
    return [
      ...when(maxSkew <= 0, invalidValue(`${at}.maxSkew`, maxSkew, 'must be greater than zero')),
      ...when(topologyKey === '', required(`${at}.topologyKey`, 'can not be empty')),
      ...checkOneOf(action, `${at}.whenUnsatisfiable`, actions),
      ...when(isRepeated, duplicate(`${at}.{topologyKey, whenUnsatisfiable}`, `{${topologyKey}, ${action}}`)),
      ...when(
        hasDomains && minDomains <= 0,
        invalidValue(`${at}.minDomains`, minDomains, 'must be greater than zero'),
      ),
      ...when(hasDomains && action !== 'DoNotSchedule', invalidValue(`${at}.minDomains`, minDomains, only)),
      ...checkOptionalOneOf(constraint.nodeAffinityPolicy, `${at}.nodeAffinityPolicy`, policies),
      ...checkOptionalOneOf(constraint.nodeTaintsPolicy, `${at}.nodeTaintsPolicy`, policies),
      ...checkKeys(constraint, 'matchLabelKeys', at),
      ...checkKeysInSelector(constraint, at),
      ...checkLabelSelector(constraint.labelSelector, `${at}.labelSelector`),
    ];
  });
}
