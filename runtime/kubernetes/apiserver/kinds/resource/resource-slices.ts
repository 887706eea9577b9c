/** ResourceSlices, in which drivers publish their devices. (pkg/apis/resource) Pure. */
import { dnsLabel, dnsSubdomain, labelKey, labelValueOf } from '../../../api/objects/name-rules.ts';
import type {
  CounterSet,
  Device,
  DeviceCounterConsumption,
  ResourceSlice,
  ResourceSliceSpec,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkNodeSelector } from '../core/node-selector.ts';
import { checkDriverName } from '../core/volumes/check-sources.ts';
import { invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkFilledName,
  checkFilledOneOf,
  checkName,
  checkNotNegative,
  checkUnchanged,
  ifSet,
  inShortList,
  when,
} from '../meta/field-checks.ts';
import { each, withChanged, withDefaults, withoutDisabled } from '../meta/set-defaults.ts';
import {
  checkBindingConditions,
  checkExactlyOne,
  checkPoolName,
  deviceTaintEffects,
  maxDeviceItems,
} from './device-fields.ts';
import { checkDeviceProperties } from './device-properties.ts';

const nodeFields = ['nodeName', 'nodeSelector', 'allNodes'] as const;

export const resourceSlices = kindStrategy<ResourceSlice>({
  countsGenerations: true,
  setDefaults: (slice) => withDevices(slice, removeDisabled),
  stamp: (slice, _, { now }) =>
    withDevices(slice, (device) =>
      withChanged(device, { taints: each((taint) => withDefaults(taint, { timeAdded: now })) }),
    ),
  check: ({ spec }) => checkSlice(spec),
  checkUpdate: ({ spec: next }, { spec: old }) => [
    ...checkUnchanged(next.pool.name, old.pool.name, 'spec.pool.name'),
    ...checkUnchanged(next.driver, old.driver, 'spec.driver'),
    ...checkUnchanged(next.nodeName, old.nodeName, 'spec.nodeName'),
  ],
});

function withDevices(slice: ResourceSlice, change: (device: Device) => Device): ResourceSlice {
  return { ...slice, spec: withChanged(slice.spec, { devices: each(change) }) };
}

function removeDisabled(device: Device): Device {
  const ofLists = ['ints', 'bools', 'strings', 'versions'] as const;
  return withChanged(withoutDisabled(device, 'nodeAllocatableResourceMappings'), {
    attributes: (all) =>
      Object.fromEntries(Object.entries(all).map(([name, one]) => [name, withoutDisabled(one, ...ofLists)])),
  });
}

function checkSlice(spec: ResourceSliceSpec): readonly FieldError[] {
  const { pool, devices, sharedCounters } = spec;
  const terms = spec.nodeSelector?.nodeSelectorTerms ?? [];
  const maxDevices = devices?.some((one) => one.taints ?? one.consumesCounters) ? 64 : 128;
  const checkSet = ({ name, counters }: CounterSet, at: string) => [
    ...checkFilledName(dnsLabel, name, `${at}.name`),
    ...checkCounters(counters, at),
  ];
  return [
    ...checkDriverName(spec.driver, 'spec.driver'),
    ...checkPoolName(pool.name, 'spec.pool.name'),
    ...when(
      pool.resourceSliceCount <= 0,
      invalidValue('spec.pool.resourceSliceCount', pool.resourceSliceCount, 'must be greater than zero'),
    ),
    ...checkNotNegative(pool.generation, 'spec.pool.generation'),
    ...checkNodes(spec, 'spec'),
    ...when(
      terms.length > 1,
      invalidValue('spec.nodeSelector.nodeSelectorTerms', terms, 'must have exactly one node selector term'),
    ),
    ...checkNotFalse(spec.perDeviceNodeSelection, 'spec.perDeviceNodeSelection'),
    ...checkExactlyOne(spec, 'spec', [...nodeFields, 'perDeviceNodeSelection']),
    ...when(
      Boolean(devices && sharedCounters),
      invalidValue('spec', '', 'only one of `sharedCounters` or `devices` is allowed'),
    ),
    ...inShortList(
      devices,
      'spec.devices',
      maxDevices,
      (one, at) => checkDevice(one, spec, at),
      ({ name }) => name,
    ),
    ...inShortList(sharedCounters, 'spec.sharedCounters', 8, checkSet, ({ name }) => name),
  ];
}

function checkDevice(device: Device, spec: ResourceSliceSpec, field: string): readonly FieldError[] {
  const checkUse = ({ counterSet, counters }: DeviceCounterConsumption, at: string) => [
    ...checkFilledName(dnsLabel, counterSet, `${at}.counterSet`),
    ...checkCounters(counters, at),
  ];
  return [
    ...checkName(dnsLabel, device.name, `${field}.name`),
    ...checkDeviceProperties(device, field),
    ...inShortList(device.taints, `${field}.taints`, 16, ({ key, value, effect }, at) => [
      ...checkName(labelKey, key, `${at}.key`),
      ...checkName(labelValueOf, value, `${at}.value`),
      ...checkFilledOneOf(effect, `${at}.effect`, deviceTaintEffects),
    ]),
    ...inShortList(
      device.consumesCounters,
      `${field}.consumesCounters`,
      2,
      checkUse,
      (one) => one.counterSet,
    ),
    ...(spec.perDeviceNodeSelection
      ? [...checkNodes(device, field), ...checkExactlyOne(device, field, nodeFields)]
      : when(
          nodeFields.some((name) => device[name] !== undefined),
          invalidValue(field, null, 'a device can select nodes only with spec.perDeviceNodeSelection'),
        )),
    ...checkBindingConditions(device, field),
  ];
}

function checkNodes(
  { nodeName, nodeSelector, allNodes }: Device | ResourceSliceSpec,
  field: string,
): readonly FieldError[] {
  return [
    ...ifSet(nodeName, `${field}.nodeName`, (name, at) => checkName(dnsSubdomain, name, at)),
    ...ifSet(nodeSelector, `${field}.nodeSelector`, checkNodeSelector),
    ...checkNotFalse(allNodes, `${field}.allNodes`),
  ];
}

function checkNotFalse(value: boolean | undefined, field: string): readonly FieldError[] {
  return when(value === false, invalidValue(field, false, 'must be either unset or set to true'));
}

function checkCounters(counters: object | undefined, parent: string): readonly FieldError[] {
  const field = `${parent}.counters`;
  if (!counters) return [required(field)];
  return inShortList(Object.keys(counters), field, maxDeviceItems, (name) =>
    checkName(dnsLabel, name, field),
  );
}
