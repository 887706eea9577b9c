/**
 * Admission policies whose rules are CEL expressions, so they need no webhook.
 * (pkg/apis/admissionregistration) Pure.
 */

import { dns1035Label, dnsSubdomain, labelKey } from '../../../api/objects/name-rules.ts';
import type {
  AuditAnnotation,
  ParamKind,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicySpec,
  Validation,
  Variable,
} from '../../../api/schemas/generated/types/api-admissionregistration-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { keywords } from '../../cel/keywords.ts';
import { bool, dyn, string, type Type } from '../../cel/types.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkConditions } from '../meta/conditions.ts';
import {
  checkFilled,
  checkFilledName,
  checkName,
  checkNameOnce,
  checkOneOf,
  checkOptionalOneOf,
  checkUnique,
  inList,
  when,
} from '../meta/field-checks.ts';
import { kindName } from '../meta/names.ts';
import { withChanged, withDefaults } from '../meta/set-defaults.ts';
import { keepMetadata } from '../metadata-updates.ts';
import { checkExpression, type ExpressionScope, typeOfExpression } from './expressions.ts';
import { checkMatchConditions } from './match-conditions.ts';
import { checkMatch, setMatchDefaults } from './match-resources.ts';

const maxAuditAnnotations = 20;
const maxValueExpressionBytes = 5 * 1024;
const reasons = ['Forbidden', 'Invalid', 'RequestEntityTooLarge', 'Unauthorized'];
const identifier = /^[_a-zA-Z][_a-zA-Z0-9]*$/;

export const validatingAdmissionPolicies = kindStrategy<ValidatingAdmissionPolicy>({
  countsGenerations: true,
  hasStatus: true,
  needsVersion: true,
  resets: { '': ['status'], status: ['metadata', 'spec'] },
  takesPlainFinalizers: true,
  setDefaults: setPolicyDefaults,
  check: ({ metadata, spec }) => checkSpec(spec ?? {}, metadata?.name ?? ''),
  prepareStatusUpdate: keepMetadata,
  checkStatusUpdate: ({ status }) => [
    ...inList(
      status?.typeChecking?.expressionWarnings,
      'status.typeChecking.expressionWarnings',
      ({ fieldRef, warning }, field) => [
        ...checkFilled(warning, `${field}.warning`),
        ...checkFilled((fieldRef ?? '').trim(), `${field}.fieldRef`),
      ],
    ),
    ...checkConditions(status?.conditions, 'status.conditions'),
  ],
});

export function setPolicyDefaults<T extends Pick<ValidatingAdmissionPolicy, 'spec'>>(policy: T): T {
  if (!policy.spec) return policy;
  const spec = withDefaults(policy.spec, { failurePolicy: 'Fail' });
  return { ...policy, spec: withChanged(spec, { matchConstraints: setMatchDefaults }) };
}

function checkSpec(spec: ValidatingAdmissionPolicySpec, name: string): FieldError[] {
  const scope = {
    hasParams: Boolean(spec.paramKind),
    hasAuthorizer: true,
    variables: new Map<string, Type>(),
  };
  return [...checkPolicyBasics(spec, scope), ...checkOutcomes(spec, name, scope)];
}

/** Checks the fields that mutating policies have too, and adds the variables to `scope`. */
export function checkPolicyBasics(
  spec: ValidatingAdmissionPolicySpec,
  scope: ExpressionScope & { readonly variables: Map<string, Type> },
): FieldError[] {
  const { failurePolicy, paramKind, matchConstraints: match } = spec;
  const rules = 'spec.matchConstraints.resourceRules';
  return [
    ...((failurePolicy ?? null) === null
      ? [required('spec.failurePolicy')]
      : checkOneOf(failurePolicy, 'spec.failurePolicy', ['Fail', 'Ignore'])),
    ...(paramKind ? checkParamKind(paramKind, 'spec.paramKind') : []),
    ...(match ? checkMatch(match, 'spec.matchConstraints') : [required('spec.matchConstraints')]),
    ...when(Boolean(match) && (match?.resourceRules ?? []).length === 0, required(rules)),
    ...checkMatchConditions(spec.matchConditions, 'spec.matchConditions', scope),
    ...inList(spec.variables, 'spec.variables', (variable, field) => checkVariable(variable, field, scope)),
  ];
}

function checkParamKind({ apiVersion = '', kind = '' }: ParamKind, field: string): FieldError[] {
  return [
    ...checkApiVersion(apiVersion, `${field}.apiVersion`),
    ...checkFilledName(kindName, kind, `${field}.kind`),
  ];
}

function checkApiVersion(apiVersion: string, field: string): readonly FieldError[] {
  if (apiVersion === '') return [required(field)];
  const parts = apiVersion.split('/');
  if (parts.length > 2) {
    return [invalidValue(field, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)];
  }
  const [group, version] = parts.length === 2 ? (parts as [string, string]) : ['', apiVersion];
  return [
    ...(group === '' ? [] : checkNameOnce(dnsSubdomain, group, field)),
    ...(version === ''
      ? [invalidValue(field, apiVersion, 'version must be specified')]
      : checkNameOnce(dns1035Label, version, field)),
  ];
}

/** Checks a variable, and adds its type to `scope`, so that later expressions can use the variable. */
function checkVariable(
  { name = '', expression = '' }: Variable,
  field: string,
  scope: ExpressionScope & { readonly variables: Map<string, Type> },
): FieldError[] {
  const isName = identifier.test(name) && !keywords.has(name);
  const faults = checkExpression(expression, `${field}.expression`, scope, [dyn]);
  scope.variables.set(name, typeOfExpression(expression, scope));
  return [
    ...(name.trim() === ''
      ? [required(`${field}.name`, 'name is not specified')]
      : when(!isName, invalidValue(`${field}.name`, name, 'name is not a valid CEL identifier'))),
    ...checkFilled(expression.trim(), `${field}.expression`, 'expression is not specified'),
    ...faults,
  ];
}

/** Checks the validations and audit annotations. A policy must have at least one of the two. */
function checkOutcomes(
  spec: ValidatingAdmissionPolicySpec,
  name: string,
  scope: ExpressionScope,
): FieldError[] {
  const [validations, annotations] = [spec.validations ?? [], spec.auditAnnotations ?? []];
  const [ofValidations, ofAnnotations] = ['spec.validations', 'spec.auditAnnotations'];
  const none = 'validations or auditAnnotations must contain at least one item';
  const many = `must not have more than ${maxAuditAnnotations} auditAnnotations`;
  if (validations.length + annotations.length === 0) {
    return [required(ofValidations, none), required(ofAnnotations, none)];
  }
  return [
    ...inList(validations, ofValidations, (validation, field) => checkValidation(validation, field, scope)),
    ...when(annotations.length > maxAuditAnnotations, invalidValue(ofAnnotations, annotations, many)),
    ...inList(annotations, ofAnnotations, (annotation, field) =>
      checkAuditAnnotation(annotation, name, field, scope),
    ),
    ...checkUnique(annotations, ofAnnotations, ({ key }) => key ?? '', '.key'),
  ];
}

function checkValidation(validation: Validation, field: string, scope: ExpressionScope): FieldError[] {
  const { expression = '', message = '', messageExpression = '', reason } = validation;
  const at = `${field}.message`;
  return [
    ...checkFilled(expression.trim(), `${field}.expression`, 'expression is not specified'),
    ...checkExpression(expression, `${field}.expression`, scope, [bool]),
    ...checkExpression(messageExpression, `${field}.messageExpression`, { ...scope, hasAuthorizer: false }, [
      string,
    ]),
    ...when(
      messageExpression !== '' && messageExpression.trim() === '',
      invalidValue(`${field}.messageExpression`, messageExpression, 'must be non-empty if specified'),
    ),
    ...when(
      message !== '' && message.trim() === '',
      invalidValue(at, message, 'message must be non-empty if specified'),
    ),
    ...when(/[\n\r]/.test(message.trim()), invalidValue(at, message, 'message must not contain line breaks')),
    ...checkOptionalOneOf(reason, `${field}.reason`, reasons),
  ];
}

function checkAuditAnnotation(
  { key = '', valueExpression = '' }: AuditAnnotation,
  name: string,
  field: string,
  scope: ExpressionScope,
): FieldError[] {
  const at = `${field}.valueExpression`;
  const long = `must not exceed ${maxValueExpressionBytes} bytes in length`;
  const whole = `${name}/${key}`;
  return [
    ...(name === ''
      ? [invalidValue(`${field}.key`, key, 'requires metadata.name be non-empty')]
      : checkName(labelKey, whole, `${field}.key`)),
    ...checkFilled(valueExpression.trim(), at, 'valueExpression is not specified'),
    ...checkExpression(valueExpression, at, scope, [string, { kind: 'null' }]),
    ...when(Buffer.byteLength(valueExpression.trim()) > maxValueExpressionBytes, required(at, long)),
  ];
}
