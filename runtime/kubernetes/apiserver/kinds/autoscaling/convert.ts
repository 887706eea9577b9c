/**
 * Converts autoscalers between v1 and v2. Annotations carry the values for which v1 has no fields.
 * (pkg/apis/autoscaling/v1/conversion.go) Pure.
 */
import { isNestedDeeper } from '../../../api/objects/nesting.ts';
import type { ApiObject, ObjectMetadata } from '../../../api/objects/object-bytes.ts';
import { isSet, listAt, numberAt, objectAt, stringAt } from '../../../api/objects/read-path.ts';
import { parseJson, stringifyJson } from '../../../api/schemas/json-text.ts';
import type { JsonObject, JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { canonicalQuantity } from '../../../api/schemas/quantity.ts';
import { metricToV1, metricToV2 } from './metrics.ts';

const prefix = 'autoscaling.alpha.kubernetes.io';
const annotations = {
  metrics: `${prefix}/metrics`,
  behavior: `${prefix}/behavior`,
  current: `${prefix}/current-metrics`,
  conditions: `${prefix}/conditions`,
};
export const defaultCpuPercent = 80;

export function autoscalerToV1(object: ApiObject): ApiObject {
  const metrics = listAt(object, 'spec', 'metrics');
  const current = listAt(object, 'status', 'currentMetrics');
  const conditions = listAt(object, 'status', 'conditions');
  const { metrics: _, behavior, ...spec } = objectAt(object, 'spec');
  const { currentMetrics: __, conditions: ___, ...status } = objectAt(object, 'status');
  const others = metrics
    .filter((metric) => !isCpuUtilization(metric))
    .map((one) => metricToV1(one, 'target'));
  const target = utilizationOf(metrics.find(isCpu), 'target');
  const used = current.filter(isCpu).map((one) => utilizationOf(one, 'current'));
  const known = used.findLast((utilization) => utilization !== null) ?? null;
  const carried = {
    ...carry(annotations.metrics, others),
    ...carry(
      annotations.current,
      current.map((one) => metricToV1(one, 'current')),
    ),
    ...(isSet(behavior) ? { [annotations.behavior]: stringifyJson(behaviorToGo(behavior)) } : {}),
    ...carry(annotations.conditions, conditions as readonly JsonValue[]),
  };
  return {
    ...object,
    apiVersion: 'autoscaling/v1',
    metadata: withAnnotations(object.metadata, carried),
    spec: { ...spec, ...(target === null ? {} : { targetCPUUtilizationPercentage: target }) },
    status: { ...status, ...(known === null ? {} : { currentCPUUtilizationPercentage: known }) },
  };
}

export function autoscalerToV2(object: ApiObject): ApiObject {
  const carried = objectAt(object, 'metadata', 'annotations');
  const { targetCPUUtilizationPercentage: target, ...spec } = objectAt(object, 'spec');
  const { currentCPUUtilizationPercentage: used, ...status } = objectAt(object, 'status');
  const others = readList(carried[annotations.metrics]).map((one) => metricToV2(one, 'target'));
  const metrics = [...others, ...(isSet(target) ? [cpuMetric(target)] : [])];
  const behavior = behaviorFromGo(read(carried[annotations.behavior]));
  const currentMetrics = currentOf(carried[annotations.current], used);
  const conditions = readList(carried[annotations.conditions]).map(conditionOf);
  return {
    ...object,
    apiVersion: 'autoscaling/v2',
    metadata: withAnnotations(object.metadata, {}),
    spec: {
      ...spec,
      metrics: metrics.length > 0 ? metrics : [cpuMetric(defaultCpuPercent)],
      ...(behavior === null ? {} : { behavior }),
    },
    status: {
      ...status,
      ...(currentMetrics.length > 0 ? { currentMetrics } : {}),
      ...(conditions.length > 0 ? { conditions } : {}),
    },
  };
}

function currentOf(carried: unknown, used: unknown): readonly unknown[] {
  const current = readList(carried).map((one) => metricToV2(one, 'current'));
  if (current.length > 0 || !isSet(used)) return current;
  return [{ type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: used } } }];
}

export function cpuMetric<Percent>(averageUtilization: Percent) {
  const target = { type: 'Utilization', averageUtilization };
  return { type: 'Resource', resource: { name: 'cpu', target } };
}

function isCpu(metric: unknown): boolean {
  return stringAt(metric, 'type') === 'Resource' && stringAt(metric, 'resource', 'name') === 'cpu';
}

function isCpuUtilization(metric: unknown): boolean {
  return isCpu(metric) && utilizationOf(metric, 'target') !== null;
}

function utilizationOf(metric: unknown, tense: 'target' | 'current'): number | null {
  const path = ['resource', tense, 'averageUtilization'];
  return isSet(metric, ...path) ? numberAt(metric, ...path) : null;
}

function conditionOf(condition: unknown): object {
  const names = ['type', 'status', 'lastTransitionTime', 'reason', 'message'];
  const entries = names.map((name) => [name, stringAt(condition, name)] as const);
  return Object.fromEntries(
    entries.filter(([name, text]) => text !== '' || name === 'type' || name === 'status'),
  );
}

function carry(name: string, list: readonly JsonValue[]): Readonly<Record<string, string>> {
  return list.length === 0 ? {} : { [name]: stringifyJson(list) };
}

/** Removes the annotations that an earlier conversion wrote, and adds those in `carried`. */
function withAnnotations(
  metadata: ObjectMetadata,
  carried: Readonly<Record<string, string>>,
): ObjectMetadata {
  const { annotations: before, ...others } = metadata;
  const own = Object.values(annotations);
  const kept = Object.entries(before ?? {}).filter(([name]) => !own.includes(name));
  const all = { ...Object.fromEntries(kept), ...carried };
  return Object.keys(all).length === 0 ? others : { ...others, annotations: all };
}

function readList(text: unknown): readonly unknown[] {
  return listAt(read(text));
}

/** Returns null if the text is not JSON, or is nested too deeply. */
function read(text: unknown): unknown {
  if (typeof text !== 'string' || isNestedDeeper(Buffer.from(text))) return null;
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/**
 * Converts `spec.behavior` of an autoscaler to and from the annotation that stores it in autoscaling/v1. The
 * JSON in the annotation uses the field names of Go's structs.
 */
function behaviorToGo(behavior: unknown): JsonObject {
  return { ScaleUp: rulesToGo(behavior, 'scaleUp'), ScaleDown: rulesToGo(behavior, 'scaleDown') };
}

/** Returns null if there is no behavior. */
function behaviorFromGo(value: unknown): JsonObject | null {
  const behavior = {
    ...(isSet(value, 'ScaleUp') ? { scaleUp: rulesFromGo(objectAt(value, 'ScaleUp')) } : {}),
    ...(isSet(value, 'ScaleDown') ? { scaleDown: rulesFromGo(objectAt(value, 'ScaleDown')) } : {}),
  };
  return Object.keys(behavior).length === 0 ? null : behavior;
}

function rulesToGo(behavior: unknown, name: string): JsonValue {
  if (!isSet(behavior, name)) return null;
  const rules = objectAt(behavior, name);
  const policies = listAt(rules, 'policies').map((policy) => ({
    Type: stringAt(policy, 'type'),
    Value: numberAt(policy, 'value'),
    PeriodSeconds: numberAt(policy, 'periodSeconds'),
  }));
  return {
    StabilizationWindowSeconds: isSet(rules, 'stabilizationWindowSeconds')
      ? numberAt(rules, 'stabilizationWindowSeconds')
      : null,
    SelectPolicy: isSet(rules, 'selectPolicy') ? stringAt(rules, 'selectPolicy') : null,
    Policies: isSet(rules, 'policies') ? policies : null,
    Tolerance: stringAt(rules, 'tolerance') || null,
  };
}

function rulesFromGo(rules: unknown): JsonObject {
  const tolerance = isSet(rules, 'Tolerance') ? canonicalQuantity(stringAt(rules, 'Tolerance')) : null;
  const policies = listAt(rules, 'Policies').map((policy) => ({
    type: stringAt(policy, 'Type'),
    value: numberAt(policy, 'Value'),
    periodSeconds: numberAt(policy, 'PeriodSeconds'),
  }));
  return {
    ...(isSet(rules, 'StabilizationWindowSeconds')
      ? { stabilizationWindowSeconds: numberAt(rules, 'StabilizationWindowSeconds') }
      : {}),
    ...(isSet(rules, 'SelectPolicy') ? { selectPolicy: stringAt(rules, 'SelectPolicy') } : {}),
    ...(isSet(rules, 'Policies') ? { policies } : {}),
    ...(tolerance !== null && { tolerance }),
  };
}
