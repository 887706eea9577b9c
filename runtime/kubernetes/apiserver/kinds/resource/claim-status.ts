/** The status of a ResourceClaim: its allocation, its users, and the reports of drivers. Pure. */
import { dnsLabel } from '../../../api/objects/name-rules.ts';
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  ResourceClaim,
  ResourceClaimConsumerReference,
  ResourceClaimSpec,
} from '../../../api/schemas/generated/types/api-resource-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkNodeSelector } from '../core/node-selector.ts';
import { checkDriverName } from '../core/volumes/check-sources.ts';
import { forbiddenField, invalidValue } from '../field-errors.ts';
import { interfaceAddress } from '../meta/addresses.ts';
import { checkConditions } from '../meta/conditions.ts';
import {
  checkFilled,
  checkFilledOneOf,
  checkLength,
  checkName,
  checkUnchanged,
  checkUnique,
  ifSet,
  inList,
  inShortList,
  when,
} from '../meta/field-checks.ts';
import {
  checkBindingConditions,
  checkDeviceConfiguration,
  checkDriverData,
  checkPoolName,
  maxDeviceItems,
} from './device-fields.ts';
import { requestReferences } from './device-requests.ts';

type DeviceId = Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>;

/** Removes the reports about devices that this update frees. */
export function withoutFreedDevices(next: ResourceClaim, old: ResourceClaim): ResourceClaim {
  const [after, before] = [allocatedIn(next), allocatedIn(old)];
  const devices = next.status?.devices?.filter((one) => after.has(idOf(one)) || !before.has(idOf(one)));
  return { ...next, status: { ...next.status, devices } };
}

export function checkDeviceClaimStatus(next: ResourceClaim, old: ResourceClaim): readonly FieldError[] {
  const { allocation, devices } = next.status ?? {};
  const before = old.status?.allocation;
  const allocated = allocatedIn(next);
  return [
    ...checkUsers(next, old, 'status.reservedFor'),
    ...inList(devices, 'status.devices', (one, at) => [
      ...when(
        !allocated.has(idOf(one)),
        invalidValue(at, idOf(one), 'must be an allocated device in the claim'),
      ),
      ...checkReport(one, at),
    ]),
    ...checkUnique(devices, 'status.devices', idOf),
    ...ifSet(allocation, 'status.allocation', (given, at) =>
      before ? checkUnchanged(given, before, at) : checkResult(given, next.spec, at),
    ),
  ];
}

function checkUsers(
  { metadata, status }: ResourceClaim,
  old: ResourceClaim,
  field: string,
): readonly FieldError[] {
  const users = status?.reservedFor ?? [];
  const known = new Set(old.status?.reservedFor?.map(({ uid }) => uid));
  const checkUser = (user: ResourceClaimConsumerReference, at: string) =>
    (['resource', 'name', 'uid'] as const).flatMap((name) => checkFilled(user[name], `${at}.${name}`));
  return [
    ...inShortList(users, field, 256, checkUser, ({ uid }) => uid),
    ...when(
      users.length > 0 && !status?.allocation,
      forbiddenField(field, 'may not be specified without an allocation'),
    ),
    ...when(
      Boolean(metadata?.deletionTimestamp) && users.some(({ uid }) => !known.has(uid)),
      forbiddenField(field, 'a claim that is being deleted takes no new entries'),
    ),
  ];
}

function checkResult(
  { devices, nodeSelector }: AllocationResult,
  spec: ResourceClaimSpec,
  field: string,
): readonly FieldError[] {
  const references = requestReferences(spec);
  return [
    ...inShortList(devices?.results, `${field}.devices.results`, maxDeviceItems, (one, at) => [
      ...references.check(one.request, `${at}.request`),
      ...checkId(one, at),
      ...checkBindingConditions(one, at),
    ]),
    ...inShortList(devices?.config, `${field}.devices.config`, 2 * maxDeviceItems, (one, at) => [
      ...checkFilledOneOf(one.source, `${at}.source`, ['FromClaim', 'FromClass']),
      ...references.checkAll(one.requests, `${at}.requests`),
      ...checkDeviceConfiguration(one, at),
    ]),
    ...ifSet(nodeSelector, `${field}.nodeSelector`, checkNodeSelector),
  ];
}

function checkReport(
  { conditions, data, networkData }: AllocatedDeviceStatus,
  field: string,
): readonly FieldError[] {
  const at = `${field}.networkData`;
  return [
    ...inShortList(conditions, `${field}.conditions`, 8, () => []),
    ...checkConditions(conditions, `${field}.conditions`),
    ...ifSet(data, `${field}.data`, checkDriverData),
    ...checkLength(networkData?.interfaceName, `${at}.interfaceName`, 256),
    ...checkLength(networkData?.hardwareAddress, `${at}.hardwareAddress`, 128),
    ...inShortList(
      networkData?.ips,
      `${at}.ips`,
      16,
      (ip, place) => checkName(interfaceAddress, ip, place),
      String,
    ),
  ];
}

function checkId({ driver, pool, device, shareID }: DeviceId, field: string): readonly FieldError[] {
  return [
    ...checkDriverName(driver, `${field}.driver`),
    ...checkPoolName(pool, `${field}.pool`),
    ...checkName(dnsLabel, device, `${field}.device`),
    ...ifSet(shareID, `${field}.shareID`, (id, at) =>
      when(
        !/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(id),
        invalidValue(at, id, 'must be a UUID in lower case'),
      ),
    ),
  ];
}

function allocatedIn({ status }: ResourceClaim): ReadonlySet<string> {
  return new Set(status?.allocation?.devices?.results?.map(idOf));
}

function idOf({ driver, pool, device, shareID }: DeviceId): string {
  return [driver, pool, device, shareID].filter(Boolean).join('/');
}
