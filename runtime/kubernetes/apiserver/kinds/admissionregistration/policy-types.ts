/**
 * Checks the expressions of a policy against the schemas of the kinds that the policy selects, to find
 * unknown fields and wrong types. The results are only warnings in the policy's status.
 * (k8s.io/apiserver/pkg/admission/plugin/policy/validating/typechecking.go) Pure.
 */

import type {
  ExpressionWarning,
  RuleWithOperations,
  ValidatingAdmissionPolicy,
  Variable,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { GroupVersionKind } from '../../../api/schemas/registry.ts';
import { authorizerFunctions, authorizerType } from '../../admission/expressions/authorizer-library.ts';
import { namespaceType, requestType } from '../../admission/expressions/kind-type.ts';
import { compileRule } from '../../cel/rule.ts';
import { dyn, type FieldType, type Type } from '../../cel/types.ts';

export interface PolicyKinds {
  /** The kinds of the selected objects. */
  readonly objects: readonly GroupVersionKind[];
  /** The kind of the parameters; null if the policy has none. */
  readonly params: GroupVersionKind | null;
}

/** Returns the kinds of a resource. An empty `group` matches every group. */
export type KindsOf = (group: string, version: string, resource: string) => readonly GroupVersionKind[];

/** A kind, and the CEL type of its objects. */
export interface SeenKind {
  readonly kind: GroupVersionKind;
  readonly type: Type;
}

const maxKinds = 10;

/** Returns the kinds of the objects that a policy selects, and the kind of its parameters. */
export function kindsOfPolicy({ spec }: ValidatingAdmissionPolicy, kindsOf: KindsOf): PolicyKinds {
  const { matchConstraints, paramKind } = spec ?? {};
  const [version = '', group = ''] = (paramKind?.apiVersion ?? '').split('/').reverse();
  return {
    objects: kindsToCheck(matchConstraints?.resourceRules ?? [], kindsOf),
    params: paramKind ? { group, version, kind: paramKind.kind ?? '' } : null,
  };
}

/**
 * @param params null if the policy has no parameters, or their schema is unknown
 * @returns a warning for each expression that fails to compile for at least one of the kinds
 */
export function checkPolicyTypes(
  { spec = {} }: ValidatingAdmissionPolicy,
  objects: readonly SeenKind[],
  params: Type | null,
): readonly ExpressionWarning[] {
  const check = (fieldRef: string, expression: string): readonly ExpressionWarning[] => {
    const messages = objects.flatMap((one) => checkForKind(one, params, spec.variables ?? [], expression));
    return messages.length === 0 ? [] : [{ fieldRef, warning: messages.join('\n') }];
  };
  return (spec.validations ?? []).flatMap(({ expression = '', messageExpression = '' }, index) => [
    ...check(`spec.validations[${index}].expression`, expression),
    ...(messageExpression === ''
      ? []
      : check(`spec.validations[${index}].messageExpression`, messageExpression)),
  ]);
}

/**
 * Returns up to `maxKinds` of the kinds that the rules select, sorted. Skips a rule if one of its groups or
 * versions has a wildcard. In other rules, skips every subresource, and every resource with a wildcard.
 */
function kindsToCheck(rules: readonly RuleWithOperations[], kindsOf: KindsOf): readonly GroupVersionKind[] {
  const found = new Map<string, GroupVersionKind>();
  for (const { apiGroups = [], apiVersions = [], resources = [] } of rules) {
    if ([...apiGroups, ...apiVersions].some((one) => one.includes('*'))) continue;
    const plain = resources.filter((one) => !/[*/]/.test(one)).toSorted();
    const kinds = apiGroups
      .toSorted()
      .flatMap((group) =>
        apiVersions
          .toSorted()
          .flatMap((version) => plain.flatMap((resource) => kindsOf(group, version, resource))),
      );
    for (const kind of kinds) if (found.size < maxKinds) found.set(nameOf(kind), kind);
  }
  const key = ({ group, version, kind }: GroupVersionKind): string => [group, version, kind].join('\0');
  return [...found.values()].sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

function checkForKind(
  { kind, type: object }: SeenKind,
  params: Type | null,
  variables: readonly Variable[],
  expression: string,
): readonly string[] {
  const fields = new Map<string, FieldType>();
  const compile = (text: string) =>
    compileRule(text, {
      variables: {
        object,
        oldObject: object,
        request: requestType,
        namespaceObject: namespaceType,
        ...(params === null ? {} : { params }),
        authorizer: authorizerType,
        variables: { kind: 'object', name: 'kubernetes.variables', fields },
      },
      results: [dyn],
      functions: authorizerFunctions,
    });
  for (const { name = '', expression: text = '' } of variables) {
    const outcome = compile(text);
    // If a variable does not compile, give it the type `dyn`, so that the expressions that use it get no
    // warning.
    fields.set(name, { property: name, type: outcome.kind === 'rule' ? outcome.rule.type : dyn });
  }
  const outcome = compile(expression);
  return outcome.kind === 'rule' ? [] : [`${nameOf(kind)}: ${outcome.message}\n`];
}

/** Returns the kind as Go writes it, for example `apps/v1, Kind=Deployment`. */
function nameOf({ group, version, kind }: GroupVersionKind): string {
  return `${group}/${version}, Kind=${kind}`;
}
