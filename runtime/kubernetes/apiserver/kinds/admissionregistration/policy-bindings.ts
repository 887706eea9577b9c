/**
 * Policy bindings. A binding says which objects a policy applies to, and what happens if a request violates
 * the policy.
 * (pkg/apis/admissionregistration) Pure.
 */
import { dnsSubdomain, pathSegment } from '../../../api/objects/name-rules.ts';
import type {
  ParamRef,
  ValidatingAdmissionPolicyBinding,
  ValidatingAdmissionPolicyBindingSpec,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkFilledName,
  checkFilledOneOf,
  checkName,
  checkOneOf,
  checkUnique,
  inList,
  when,
} from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkMatch, setMatchDefaults } from './match-resources.ts';

const actions = ['Audit', 'Deny', 'Warn'];

export const validatingAdmissionPolicyBindings = kindStrategy<ValidatingAdmissionPolicyBinding>({
  countsGenerations: true,
  needsVersion: true,
  takesPlainFinalizers: true,
  setDefaults: (object) =>
    withChanged(object, { spec: (spec) => withChanged(spec, { matchResources: setMatchDefaults }) }),
  check: ({ spec = {} }) => [
    ...checkBindingBasics(spec),
    ...checkActions(spec.validationActions ?? [], 'spec.validationActions'),
  ],
});

/** Checks the fields that the bindings of mutating policies have too. */
export function checkBindingBasics(spec: ValidatingAdmissionPolicyBindingSpec): FieldError[] {
  const { policyName, paramRef, matchResources } = spec;
  return [
    ...checkFilledName(dnsSubdomain, policyName, 'spec.policyName'),
    ...(paramRef ? checkParamRef(paramRef, 'spec.paramRef') : []),
    ...(matchResources ? checkMatch(matchResources, 'spec.matchResources') : []),
  ];
}

function checkActions(given: readonly string[], field: string): FieldError[] {
  const both =
    'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)';
  return [
    ...inList(given, field, (action, at) => checkOneOf(action, at, actions)),
    ...checkUnique(given, field, (action) => action),
    ...when(given.includes('Deny') && given.includes('Warn'), invalidValue(field, given, both)),
    ...when(given.length === 0, required(field, 'at least one validation action is required')),
  ];
}

function checkParamRef(ref: ParamRef, field: string): FieldError[] {
  const { name = '', selector, parameterNotFoundAction } = ref;
  const both = 'name and selector are mutually exclusive';
  const isBoth = name !== '' && Boolean(selector);
  return [
    ...(name === '' ? [] : checkName(pathSegment, name, `${field}.name`)),
    ...when(isBoth, forbiddenField(`${field}.name`, both)),
    ...checkLabelSelector(selector, `${field}.selector`),
    ...when(isBoth, forbiddenField(`${field}.selector`, both)),
    ...when(name === '' && !selector, required(field, 'one of name or selector must be specified')),
    ...checkFilledOneOf(parameterNotFoundAction, `${field}.parameterNotFoundAction`, ['Deny', 'Allow']),
  ];
}
