/** MutatingAdmissionPolicies and their bindings. (pkg/apis/admissionregistration) Pure. */
import type {
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  Mutation,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { jsonPatchType, objectType } from '../../cel/patch-types.ts';
import { listOf, type Type } from '../../cel/types.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkFilled, checkFilledOneOf, checkOneOf, inList, when } from '../meta/field-checks.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { checkExpression, type ExpressionScope } from './expressions.ts';
import { setMatchDefaults } from './match-resources.ts';
import { checkPolicyBasics, setPolicyDefaults } from './policies.ts';
import { checkBindingBasics } from './policy-bindings.ts';

const common = {
  countsGenerations: true,
  needsVersion: true,
  takesPlainFinalizers: true,
} as const;

export const mutatingAdmissionPolicies = kindStrategy<MutatingAdmissionPolicy>({
  ...common,
  setDefaults: setPolicyDefaults,
  check: ({ spec = {} }) => {
    const scope = {
      hasParams: Boolean(spec.paramKind),
      hasAuthorizer: true,
      hasPatchTypes: true,
      variables: new Map<string, Type>(),
    };
    return [
      ...checkPolicyBasics(spec, scope),
      ...checkOperations(spec.matchConstraints, 'spec.matchConstraints'),
      ...when(
        !spec.mutations?.length,
        required('spec.mutations', 'mutations must contain at least one item'),
      ),
      ...inList(spec.mutations, 'spec.mutations', (mutation, field) => checkMutation(mutation, field, scope)),
      ...checkFilledOneOf(spec.reinvocationPolicy, 'spec.reinvocationPolicy', ['IfNeeded', 'Never']),
    ];
  },
});

export const mutatingAdmissionPolicyBindings = kindStrategy<MutatingAdmissionPolicyBinding>({
  ...common,
  setDefaults: (object) =>
    withChanged(object, { spec: (spec) => withChanged(spec, { matchResources: setMatchDefaults }) }),
  check: ({ spec = {} }) => [
    ...checkBindingBasics(spec),
    ...checkOperations(spec.matchResources, 'spec.matchResources'),
  ],
});

/** A deletion has no object that could be changed. */
function checkOperations(match: MatchResources | undefined, field: string): FieldError[] {
  return (match?.resourceRules ?? [])
    .flatMap(({ operations = [] }) => operations)
    .flatMap((one) =>
      checkOneOf(one, `${field}.resourceRules.operations`, ['*', 'CONNECT', 'CREATE', 'UPDATE']),
    );
}

const forms = [
  { type: 'ApplyConfiguration', own: 'applyConfiguration', other: 'jsonPatch', result: objectType },
  { type: 'JSONPatch', own: 'jsonPatch', other: 'applyConfiguration', result: listOf(jsonPatchType) },
] as const;

function checkMutation(mutation: Mutation, field: string, scope: ExpressionScope): readonly FieldError[] {
  const form = forms.find(({ type }) => type === mutation.patchType);
  if (form === undefined)
    return checkFilledOneOf(
      mutation.patchType,
      `${field}.patchType`,
      forms.map(({ type }) => type),
    );
  const { type, own, other, result } = form;
  const [at, expression] = [`${field}.${own}.expression`, mutation[own]?.expression?.trim() ?? ''];
  return [
    ...(mutation[own]
      ? checkFilled(expression, at)
      : [required(`${field}.${own}`, `must be specified when patchType is ${type}`)]),
    ...checkExpression(expression, at, scope, [result]),
    ...when(
      Boolean(mutation[other]),
      invalidValue(`${field}.${other}`, `{${other}}`, `must not be specified when patchType is ${type}`),
    ),
  ];
}
