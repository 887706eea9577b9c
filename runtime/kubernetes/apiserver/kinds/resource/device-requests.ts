/** The defaults and checks of the spec of a ResourceClaim. Pure. */
import { dnsLabel, dnsSubdomain, labelKey, labelValueOf } from '../../../api/objects/name-rules.ts';
import type {
  DeviceRequest,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaimSpec,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import {
  checkFilledName,
  checkName,
  checkOneOf,
  checkOptionalName,
  checkOptionalOneOf,
  ifSet,
  inList,
  inShortList,
  when,
} from '../meta/field-checks.ts';
import { each, withChanged, withDefaults } from '../meta/set-defaults.ts';
import {
  checkAttributeName,
  checkDeviceConfiguration,
  checkDeviceSelectors,
  checkExactlyOne,
  deviceTaintEffects,
  maxDeviceItems,
} from './device-fields.ts';

export function setDeviceClaimDefaults(spec: ResourceClaimSpec): ResourceClaimSpec {
  const ofRequest = (request: DeviceRequest) =>
    withChanged(request, { exactly: setRequestDefaults, firstAvailable: each(setRequestDefaults) });
  return withChanged(spec, { devices: (devices) => withChanged(devices, { requests: each(ofRequest) }) });
}

function setRequestDefaults<T extends ExactDeviceRequest>(request: T): T {
  const { allocationMode = 'ExactCount' } = request;
  const filled = withDefaults<ExactDeviceRequest>(request, {
    allocationMode,
    count: allocationMode === 'ExactCount' ? 1 : undefined,
  });
  return withChanged(filled, { tolerations: each((one) => withDefaults(one, { operator: 'Equal' })) }) as T;
}

export function checkDeviceClaim(spec: ResourceClaimSpec, field: string): readonly FieldError[] {
  const { requests, constraints, config } = spec.devices ?? {};
  const references = requestReferences(spec);
  return [
    ...inShortList(requests, `${field}.requests`, maxDeviceItems, checkRequest, ({ name }) => name),
    ...inShortList(constraints, `${field}.constraints`, maxDeviceItems, (one, at) => [
      ...references.checkAll(one.requests, `${at}.requests`),
      ...checkExactlyOne(one, at, ['matchAttribute', 'distinctAttribute']),
      ...ifSet(one.matchAttribute, `${at}.matchAttribute`, checkFullName),
      ...ifSet(one.distinctAttribute, `${at}.distinctAttribute`, checkFullName),
    ]),
    ...inShortList(config, `${field}.config`, maxDeviceItems, (one, at) => [
      ...references.checkAll(one.requests, `${at}.requests`),
      ...checkDeviceConfiguration(one, at),
    ]),
  ];
}

/** Returns checks for fields that name requests of this claim. */
export function requestReferences({ devices }: ResourceClaimSpec) {
  const names = new Set(
    devices?.requests?.flatMap(({ name, firstAvailable = [] }) => [
      name,
      ...firstAvailable.map((one) => `${name}/${one.name}`),
    ]),
  );
  const check = (name: string, field: string) =>
    when(
      !names.has(name),
      invalidValue(field, name, 'must name a request of the claim, as REQUEST or REQUEST/SUBREQUEST'),
    );
  const checkAll = (list: readonly string[] | undefined, field: string) =>
    inShortList(list, field, maxDeviceItems, check, String);
  return { check, checkAll };
}

function checkFullName(name: string, field: string): readonly FieldError[] {
  return name.includes('/')
    ? checkAttributeName(name, field)
    : [invalidValue(field, name, 'must have the form DOMAIN/NAME')];
}

function checkRequest(request: DeviceRequest, field: string): readonly FieldError[] {
  const checkChoice = (one: DeviceSubRequest, at: string) => [
    ...checkName(dnsLabel, one.name, `${at}.name`),
    ...checkWanted(one, at),
  ];
  return [
    ...checkName(dnsLabel, request.name, `${field}.name`),
    ...checkExactlyOne(request, field, ['exactly', 'firstAvailable']),
    ...ifSet(request.exactly, `${field}.exactly`, checkWanted),
    ...inShortList(request.firstAvailable, `${field}.firstAvailable`, 8, checkChoice, ({ name }) => name),
  ];
}

function checkWanted(request: ExactDeviceRequest, field: string): readonly FieldError[] {
  const { allocationMode: mode, count = 0 } = request;
  return [
    ...checkFilledName(dnsSubdomain, request.deviceClassName, `${field}.deviceClassName`),
    ...checkDeviceSelectors(request.selectors, `${field}.selectors`),
    ...checkOneOf(mode, `${field}.allocationMode`, ['All', 'ExactCount']),
    ...when(
      mode === 'All' && count !== 0,
      invalidValue(`${field}.count`, count, "must not be specified when allocationMode is 'All'"),
    ),
    ...when(
      mode === 'ExactCount' && count <= 0,
      invalidValue(`${field}.count`, count, 'must be greater than zero'),
    ),
    ...inList(request.tolerations, `${field}.tolerations`, ({ key, operator, value = '', effect }, at) => [
      ...checkOptionalName(labelKey, key, `${at}.key`),
      ...checkOneOf(operator, `${at}.operator`, ['Equal', 'Exists']),
      ...(operator === 'Exists'
        ? when(value !== '', invalidValue(`${at}.value`, value, 'must be empty for operator `Exists`'))
        : checkName(labelValueOf, value, `${at}.value`)),
      ...checkOptionalOneOf(effect, `${at}.effect`, deviceTaintEffects),
    ]),
  ];
}
