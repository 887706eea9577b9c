/**
 * Checks that the CEL expressions of a policy or webhook compile and return the right type. The check runs
 * when a client writes the object, so that errors are reported before an expression is first evaluated.
 * (pkg/apis/admissionregistration/validation, k8s.io/apiserver/pkg/admission/plugin/cel) Pure.
 */

import type { FieldError } from '../../../api/status.ts';
import { authorizerFunctions, authorizerType } from '../../admission/expressions/authorizer-library.ts';
import { type CompileOutcome, compileRule } from '../../cel/rule.ts';
import { dyn, type FieldType, type Type } from '../../cel/types.ts';
import { invalidValue } from '../field-errors.ts';

export interface ExpressionScope {
  readonly hasParams: boolean;
  readonly hasAuthorizer: boolean;
  readonly hasPatchTypes?: boolean;
  /**
   * The types of the policy's variables that are declared before this expression. Absent if the expression
   * cannot use `variables`.
   */
  readonly variables?: ReadonlyMap<string, Type>;
}

/** @param results the allowed types of the result */
export function checkExpression(
  expression: string,
  field: string,
  scope: ExpressionScope,
  results: readonly Type[],
): FieldError[] {
  if (expression.trim() === '') return [];
  const outcome = compile(expression, scope, results);
  if (outcome.kind === 'rule') return [];
  const why = outcome.isResult ? outcome.message : `compilation failed: ${outcome.message}`;
  return [invalidValue(field, expression, why)];
}

/** Returns the type of a variable's expression; `dyn` if the expression does not compile. */
export function typeOfExpression(expression: string, scope: ExpressionScope): Type {
  const outcome = compile(expression, scope, [dyn]);
  return outcome.kind === 'rule' ? outcome.rule.type : dyn;
}

function compile(
  expression: string,
  { hasParams, hasAuthorizer, hasPatchTypes, variables }: ExpressionScope,
  results: readonly Type[],
): CompileOutcome {
  return compileRule(expression, {
    variables: {
      object: dyn,
      oldObject: dyn,
      request: dyn,
      namespaceObject: dyn,
      ...(hasParams ? { params: dyn } : {}),
      ...(hasAuthorizer ? { authorizer: authorizerType } : {}),
      ...(variables === undefined ? {} : { variables: variablesType(variables) }),
    },
    results,
    hasPatchTypes,
    functions: authorizerFunctions,
  });
}

function variablesType(variables: ReadonlyMap<string, Type>): Type {
  const fields = [...variables].map(([name, type]): [string, FieldType] => [name, { property: name, type }]);
  return { kind: 'object', name: 'kubernetes.variables', fields: new Map(fields) };
}
