/** Checks of fields that several kinds of dynamic resource allocation have. (pkg/apis/resource) Pure. */
import { dnsSubdomain, labelKey } from '../../../api/objects/name-rules.ts';
import type {
  Device,
  DeviceConfiguration,
  DeviceSelector,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import { isObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { compileRule } from '../../cel/rule.ts';
import { bool, dyn, mapOf, string, type Type } from '../../cel/types.ts';
import { checkDriverName } from '../core/volumes/check-sources.ts';
import { invalidValue, required, tooLong } from '../field-errors.ts';
import { checkLength, checkName, inShortList, when } from '../meta/field-checks.ts';

/** The limit of most lists in these kinds. */
export const maxDeviceItems = 32;
export const deviceTaintEffects = ['NoExecute', 'NoSchedule', 'None'];
const maxTextBytes = 10 * 1024;

export function checkPoolName(name: string, field: string): readonly FieldError[] {
  if (name === '') return [required(field)];
  if (name.length > 253) return [tooLong(field, 253)];
  return name.split('/').flatMap((part) => checkName(dnsSubdomain, part, field));
}

/** Checks the name of an attribute or a capacity: `NAME` or `DOMAIN/NAME`. */
export function checkAttributeName(text: string, field: string): readonly FieldError[] {
  const slash = text.indexOf('/');
  const name = text.slice(slash + 1);
  return [
    ...(slash < 0 ? [] : checkDriverName(text.slice(0, slash), field)),
    ...checkLength(name, field, 32),
    ...when(
      !/^[A-Za-z_]\w*$/.test(name),
      invalidValue(field, name, "must consist of letters, digits and '_', and must not start with a digit"),
    ),
  ];
}

export function checkDeviceSelectors(
  selectors: readonly DeviceSelector[] | undefined,
  field: string,
): readonly FieldError[] {
  return inShortList(selectors, field, maxDeviceItems, ({ cel }, at) =>
    cel ? checkSelection(cel.expression, `${at}.cel.expression`) : [required(`${at}.cel`)],
  );
}

const byDomain = mapOf(string, mapOf(string, dyn));
const deviceFields = {
  driver: string,
  allowMultipleAllocations: bool,
  attributes: byDomain,
  capacity: byDomain,
};
const device: Type = {
  kind: 'object',
  name: 'kubernetes.DRADevice',
  fields: new Map(Object.entries(deviceFields).map(([property, type]) => [property, { property, type }])),
};

/** The cost is not estimated, because Trivet never evaluates the expression. */
function checkSelection(expression: string, field: string): readonly FieldError[] {
  if (Buffer.byteLength(expression) > maxTextBytes) return [tooLong(field, maxTextBytes)];
  const outcome = compileRule(expression, { variables: { device }, results: [bool], hasBind: true });
  if (outcome.kind === 'rule') return [];
  return [
    invalidValue(field, expression, `${outcome.isResult ? '' : 'compilation failed: '}${outcome.message}`),
  ];
}

export function checkDeviceConfiguration(
  { opaque }: DeviceConfiguration,
  field: string,
): readonly FieldError[] {
  const at = `${field}.opaque`;
  if (opaque === undefined) return [required(at)];
  return [
    ...checkDriverName(opaque.driver, `${at}.driver`),
    ...checkDriverData(opaque.parameters, `${at}.parameters`),
  ];
}

export function checkDriverData(data: unknown, field: string): readonly FieldError[] {
  if (data === undefined || data === null) return [required(field)];
  if (!isObject(data as JsonValue))
    return [invalidValue(field, '<value omitted>', 'must be a valid JSON object')];
  return checkLength(stringifyJson(data), field, maxTextBytes);
}

export function checkBindingConditions(
  {
    bindingConditions: good = [],
    bindingFailureConditions: bad = [],
  }: Pick<Device, 'bindingConditions' | 'bindingFailureConditions'>,
  field: string,
): readonly FieldError[] {
  const [ofGood, ofBad] = [`${field}.bindingConditions`, `${field}.bindingFailureConditions`];
  const checkBad = (name: string, at: string) => [
    ...checkName(labelKey, name, at),
    ...when(good.includes(name), invalidValue(at, name, 'must not also be in bindingConditions')),
  ];
  return [
    ...inShortList(good, ofGood, 4, (name, at) => checkName(labelKey, name, at), String),
    ...inShortList(bad, ofBad, 4, checkBad, String),
    ...when(
      (good.length === 0) !== (bad.length === 0),
      invalidValue(
        good.length === 0 ? ofGood : ofBad,
        null,
        'bindingConditions and bindingFailureConditions must be set together',
      ),
    ),
  ];
}

/** Checks that exactly one of these fields is set. */
export function checkExactlyOne<T extends object>(
  object: T,
  field: string,
  names: readonly (keyof T & string)[],
): readonly FieldError[] {
  const given = names.filter((name) => object[name]);
  const why = `exactly one of \`${names.join('`, `')}\` is required`;
  if (given.length === 0) return [required(field, why)];
  return when(given.length > 1, invalidValue(field, given, `${why}, but multiple fields are set`));
}
