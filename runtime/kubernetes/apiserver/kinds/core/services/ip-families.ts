/**
 * Completes `ipFamilyPolicy` and `ipFamilies` of a Service. `allocation.ts` then gives it an address of each
 * family. (pkg/registry/core/service/storage/alloc.go) Pure.
 */
import { familyOf, ipFamilies } from '../../../../../base/ip-address.ts';
import type { ServiceSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { invalidValue } from '../../field-errors.ts';
import { when } from '../../meta/field-checks.ts';
import { hasAddresses, isSameList } from './kept-values.ts';

/**
 * @param before empty for a new Service
 * @param prefersDualStack whether `PreferDualStack` adds a family. A Service that has this policy already
 *   keeps its families
 */
export function withFamilies(next: ServiceSpec, before: ServiceSpec, prefersDualStack: boolean): ServiceSpec {
  if (!hasAddresses(next)) return next;
  const ipFamilyPolicy = next.ipFamilyPolicy ?? before.ipFamilyPolicy ?? 'SingleStack';
  // A change to `SingleStack` is enough to release the second address.
  const becomesSingle = ipFamilyPolicy === 'SingleStack' && before.ipFamilyPolicy !== 'SingleStack';
  const trimmed = <Item>(list: readonly Item[] = [], old: readonly Item[] = []) =>
    becomesSingle && isSameList(list, old) ? list.slice(0, 1) : list;
  const clusterIPs = trimmed(next.clusterIPs, before.clusterIPs);
  const named = trimmed(next.ipFamilies?.length ? next.ipFamilies : before.ipFamilies, before.ipFamilies);
  const implied = clusterIPs
    .slice(named.length, 2)
    .filter((address) => address !== 'None')
    .map(familyOf);
  const given = [...named, ...new Set(implied.filter((family) => !named.includes(family)))];
  const isDual =
    ipFamilyPolicy === 'RequireDualStack' ||
    (ipFamilyPolicy === 'PreferDualStack' && prefersDualStack && before.ipFamilyPolicy !== ipFamilyPolicy);
  // Two addresses of one family are refused for that reason alone.
  const count = Math.max(given.length, isDual && clusterIPs.length < 2 ? 2 : 1);
  // An address that the client has removed gets no replacement, so that the checks see the removal.
  const isReduced = clusterIPs.length === 1 && before.clusterIPs?.length === 2;
  const all = [...given, ...ipFamilies.filter((family) => !given.includes(family))];
  return {
    ...next,
    ...(clusterIPs.length > 0 && { clusterIPs }),
    ipFamilyPolicy,
    ipFamilies: all.slice(0, isReduced ? 1 : count),
  };
}

export function checkFamilyPolicy(spec: ServiceSpec): readonly FieldError[] {
  const why = "must be 'RequireDualStack' or 'PreferDualStack' when multiple IP families are specified";
  return when(
    spec.ipFamilyPolicy === 'SingleStack' && spec.ipFamilies?.length === 2,
    invalidValue('spec.ipFamilyPolicy', 'SingleStack', why),
  );
}
