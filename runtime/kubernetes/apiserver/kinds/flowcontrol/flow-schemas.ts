/** Flow schemas. (pkg/apis/flowcontrol, pkg/registry/flowcontrol/flowschema) Pure. */
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { FlowSchema, FlowSchemaSpec } from '../../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, checkOneOf, inList, isSame, when } from '../meta/field-checks.ts';
import { withChanged } from '../meta/set-defaults.ts';
import { keepMetadata } from '../metadata-updates.ts';
import { checkConditionTypes } from './conditions.ts';
import { mandatoryFlowSchemas } from './default-objects.ts';
import { checkRule } from './flow-rules.ts';

const defaultPrecedence = 1000;
const maxPrecedence = 10_000;
const methods = ['ByNamespace', 'ByUser'];

export const flowSchemas = kindStrategy<FlowSchema>({
  countsGenerations: true,
  hasStatus: true,
  resets: { '': ['status'], status: ['metadata', 'spec'] },
  setDefaults: (object) =>
    withChanged(object, {
      spec: (spec) => ({ ...spec, matchingPrecedence: spec.matchingPrecedence || defaultPrecedence }),
    }),
  check: ({ metadata, spec, status }) => [
    ...(spec ? checkSpec(spec, metadata?.name ?? '') : []),
    ...checkMandatoryKept(metadata?.name ?? '', spec),
    ...checkConditionTypes(status?.conditions),
  ],
  prepareStatusUpdate: keepMetadata,
  checkStatusUpdate: ({ status }) => checkConditionTypes(status?.conditions),
});

function checkSpec(spec: FlowSchemaSpec, name: string): FieldError[] {
  const { matchingPrecedence: precedence = 0, distinguisherMethod, rules } = spec;
  const field = 'spec.matchingPrecedence';
  const level = spec.priorityLevelConfiguration?.name ?? '';
  const atLevel = 'spec.priorityLevelConfiguration.name';
  const first = "only the schema named 'exempt' may have matchingPrecedence 1";
  return [
    ...when(precedence <= 0, invalidValue(field, precedence, 'must be a positive value')),
    ...when(
      precedence > maxPrecedence,
      invalidValue(field, precedence, `must not be greater than ${maxPrecedence}`),
    ),
    ...when(precedence === 1 && name !== 'exempt', invalidValue(field, precedence, first)),
    ...(distinguisherMethod
      ? checkOneOf(distinguisherMethod.type, 'spec.distinguisherMethod.type', methods)
      : []),
    ...(level === ''
      ? [required(atLevel, 'must reference a priority level')]
      : checkName(dnsSubdomain, level, atLevel)),
    ...inList(rules, 'spec.rules', checkRule),
  ];
}

function checkMandatoryKept(name: string, spec: FlowSchemaSpec | undefined): readonly FieldError[] {
  const mandatory = mandatoryFlowSchemas.find(({ metadata }) => metadata?.name === name);
  const why = `spec of '${name}' must equal the fixed value`;
  const isKept = mandatory === undefined || isSame(spec, mandatory.spec);
  return when(!isKept, invalidValue('spec', spec, why));
}
