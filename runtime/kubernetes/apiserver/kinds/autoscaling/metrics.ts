/**
 * Converts the metrics of an autoscaler between v1 and v2. In v1, they are JSON in an annotation, with other
 * field names. A client can write anything into that annotation, so no value can be trusted to have the right
 * type.
 * (pkg/apis/autoscaling/v1/conversion.go) Pure.
 */
import { isSet, objectAt, type Reader, stringAt } from '../../../api/objects/read-path.ts';
import type { JsonObject, JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { withoutUndefined } from '../../../api/schemas/protobuf/json-value.ts';

/**
 * Whether the metrics are targets in the spec, or current values in the status. The word itself is also part
 * of field names: `target` in v2, `targetValue` in v1.
 */
type Tense = 'target' | 'current';

/** @param metric a metric of v2 */
export function metricToV1(metric: unknown, tense: Tense): JsonObject {
  return { type: stringAt(metric, 'type'), ...eachSource(metric, sourcesToV1, tense) };
}

/** @param metric a metric of v1 */
export function metricToV2(metric: unknown, tense: Tense): JsonObject {
  return { type: stringAt(metric, 'type'), ...eachSource(metric, sourcesToV2, tense) };
}

type SourceName = 'object' | 'pods' | 'resource' | 'containerResource' | 'external';
type Change = (source: Reader, tense: Tense) => JsonObject;

function eachSource(
  metric: unknown,
  changes: Readonly<Record<SourceName, Change>>,
  tense: Tense,
): JsonObject {
  const names = Object.keys(changes) as SourceName[];
  const found = names.filter((name) => isSet(metric, name));
  return Object.fromEntries(found.map((name) => [name, changes[name](objectAt(metric, name), tense)]));
}

const sourcesToV1: Readonly<Record<SourceName, Change>> = {
  object: (source, tense) => {
    const amount = objectAt(source, tense);
    return withoutUndefined({
      target: referenceOf(source.describedObject),
      metricName: stringAt(source, 'metric', 'name'),
      [`${tense}Value`]: textOf(amount.value) ?? '0',
      selector: jsonAt(source, 'metric', 'selector'),
      averageValue: textOf(amount.averageValue),
    });
  },
  pods: (source, tense) =>
    withoutUndefined({
      metricName: stringAt(source, 'metric', 'name'),
      [`${tense}AverageValue`]: textOf(objectAt(source, tense).averageValue) ?? '0',
      selector: jsonAt(source, 'metric', 'selector'),
    }),
  resource: resourceToV1,
  containerResource: (source, tense) => ({
    ...resourceToV1(source, tense),
    container: stringAt(source, 'container'),
  }),
  external: (source, tense) => {
    const amount = objectAt(source, tense);
    return withoutUndefined({
      metricName: stringAt(source, 'metric', 'name'),
      metricSelector: jsonAt(source, 'metric', 'selector'),
      [`${tense}Value`]: textOf(amount.value) ?? (tense === 'current' ? '0' : undefined),
      [`${tense}AverageValue`]: textOf(amount.averageValue),
    });
  },
};

const sourcesToV2: Readonly<Record<SourceName, Change>> = {
  object: (source, tense) => {
    const averageValue = textOf(source.averageValue);
    const value = textOf(source[`${tense}Value`]);
    // v1 requires a value, so a metric with only an average value gets the value 0 in v1. The conversion to
    // v2 drops this 0.
    const isNone = averageValue !== undefined && value === '0';
    return {
      describedObject: referenceOf(source.target),
      metric: metricOf(source, 'selector'),
      [tense]: typed(tense, { value: isNone ? undefined : value, averageValue }),
    };
  },
  pods: (source, tense) => ({
    metric: metricOf(source, 'selector'),
    [tense]: typed(tense, { averageValue: textOf(source[`${tense}AverageValue`]) }),
  }),
  resource: resourceToV2,
  containerResource: (source, tense) => ({
    ...resourceToV2(source, tense),
    container: stringAt(source, 'container'),
  }),
  external: (source, tense) => {
    const averageValue = textOf(source[`${tense}AverageValue`]);
    const value = textOf(source[`${tense}Value`]);
    const isNone = tense === 'current' && averageValue !== undefined && value === '0';
    const amount = { value: isNone ? undefined : value, averageValue };
    const type = value === undefined ? 'AverageValue' : 'Value';
    return {
      metric: metricOf(source, 'metricSelector'),
      [tense]: { ...(tense === 'target' ? { type } : {}), ...withoutUndefined(amount) },
    };
  },
};

function resourceToV1(source: Reader, tense: Tense): JsonObject {
  const amount = objectAt(source, tense);
  const averageValue = textOf(amount.averageValue) ?? (tense === 'current' ? '0' : undefined);
  return withoutUndefined({
    name: stringAt(source, 'name'),
    [`${tense}AverageUtilization`]: countOf(amount.averageUtilization),
    [`${tense}AverageValue`]: averageValue,
  });
}

function resourceToV2(source: Reader, tense: Tense): JsonObject {
  const averageUtilization = countOf(source[`${tense}AverageUtilization`]);
  const averageValue = textOf(source[`${tense}AverageValue`]);
  return {
    name: stringAt(source, 'name'),
    [tense]: typed(tense, { averageValue, averageUtilization }),
  };
}

interface Amount {
  readonly value?: string | undefined;
  readonly averageValue?: string | undefined;
  readonly averageUtilization?: number | undefined;
}

/**
 * Adds the type to a target: the type says which of the target's values applies. A current value has no type.
 */
function typed(tense: Tense, amount: Amount): JsonObject {
  if (tense === 'current') return withoutUndefined({ ...amount });
  const { averageValue, averageUtilization } = amount;
  const type =
    averageUtilization !== undefined ? 'Utilization' : averageValue !== undefined ? 'AverageValue' : 'Value';
  return { type, ...withoutUndefined({ ...amount }) };
}

function metricOf(source: Reader, selector: string): JsonObject {
  return withoutUndefined({ name: stringAt(source, 'metricName'), selector: jsonAt(source, selector) });
}

function referenceOf(value: unknown): JsonObject {
  return withoutUndefined({
    kind: stringAt(value, 'kind'),
    name: stringAt(value, 'name'),
    apiVersion: stringAt(value, 'apiVersion') || undefined,
  });
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

function countOf(value: unknown): number | undefined {
  return typeof value === 'number' ? value : undefined;
}

/** Returns the object at this path; undefined if there is none. */
function jsonAt(value: unknown, ...path: readonly string[]): JsonValue | undefined {
  return isSet(value, ...path) ? (objectAt(value, ...path) as JsonObject) : undefined;
}
