/**
 * Services. Their addresses and node ports are allocated before the service is checked.
 * (pkg/registry/core/service, pkg/api/service/warnings.go) Pure.
 */
import { type AddressRange, readAddressRange, usualRanges } from '../../../../../base/cluster-network.ts';
import { readAddress } from '../../../../../base/ip-address.ts';
import { dnsSubdomain } from '../../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import type {
  LoadBalancerIngress,
  Service,
  ServiceSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import type { Strategy } from '../../../handlers/served-kind.ts';
import { forbiddenField, invalidValue, required } from '../../field-errors.ts';
import { checkAddress, isAmbiguousAddress, warnOfAddress, warnOfRange } from '../../meta/addresses.ts';
import { checkOneOf, checkOptionalName, inList, when } from '../../meta/field-checks.ts';
import { serviceNameRule } from '../../meta/names.ts';
import { allocateService, checkAllocation, claimsOfService, serviceClaimError } from './allocation.ts';
import { checkService, hintsAnnotation } from './check-service.ts';
import { checkAddressesKept, checkClusterAddresses, checkFamiliesKept } from './cluster-addresses.ts';
import { withFamilies } from './ip-families.ts';
import { keepValues, needsHealthCheck } from './kept-values.ts';
import { setServiceDefaults } from './service-defaults.ts';

/**
 * @param range returns the IPv4 addresses for Services in this cluster. It may throw an `ApiError` while the
 *   cluster has not chosen the addresses yet
 * @param prefersDualStack returns the setting `cluster.preferDualStack`
 */
export function servicesIn(range: () => AddressRange, prefersDualStack = () => false): Strategy {
  const prepare = (next: ApiObject, before: ServiceSpec | null) =>
    withFamilies(keepValues(specOf(next), before), before ?? {}, prefersDualStack());
  return {
    name: serviceNameRule,
    countsGenerations: false,
    hasStatus: true,
    createsOnUpdate: true,
    setDefaults: setServiceDefaults,
    prepareCreate: (object) => ({ ...object, spec: prepare(object, null), status: {} }),
    prepareUpdate: (next, old) => ({ ...next, spec: prepare(next, specOf(old)) }),
    allocate: (object, random, free) => allocateService(range(), object, random, free),
    claimsOf: claimsOfService,
    claimError: serviceClaimError,
    check: (object) => check(range(), object),
    checkUpdate,
    checkStatusUpdate,
    warn,
  };
}

/** The rules for services in a cluster with the default address range. */
export const services = servicesIn(() => usualRange);

const usualRange = readAddressRange(usualRanges.services) as AddressRange;

function specOf(object: ApiObject): ServiceSpec {
  return (object as unknown as Service).spec ?? {};
}

/**
 * If the addresses or node ports have errors, returns only these errors, because kube-apiserver allocates
 * both before all other checks.
 */
function check(range: AddressRange, object: ApiObject): readonly FieldError[] {
  const spec = specOf(object);
  const malformed = checkClusterAddresses(spec);
  // An update may keep an address in an ambiguous form, so such an error must not hide the others.
  if (malformed.some((error) => !isAmbiguousAddress(error))) return malformed;
  const errors = spec.type === 'ExternalName' ? [] : checkAllocation(range, spec);
  return [...malformed, ...(errors.length > 0 ? errors : checkService(object as unknown as Service))];
}

function checkUpdate(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const [after, before] = [specOf(next), specOf(old)];
  const isBalanced = after.type === 'LoadBalancer' && before.type === 'LoadBalancer';
  const hasOtherPort =
    needsHealthCheck(after) &&
    needsHealthCheck(before) &&
    after.healthCheckNodePort !== before.healthCheckNodePort;
  return [
    ...checkAddressesKept(after, before),
    ...checkFamiliesKept(after, before),
    ...when(
      isBalanced && after.loadBalancerClass !== before.loadBalancerClass,
      invalidValue('spec.loadBalancerClass', after.loadBalancerClass ?? null, 'may not change once set'),
    ),
    ...when(hasOtherPort, forbiddenField('spec.healthCheckNodePort', 'field is immutable')),
  ];
}

function checkStatusUpdate(next: ApiObject): readonly FieldError[] {
  const { spec, status } = next as unknown as Service;
  const field = 'status.loadBalancer.ingress';
  const ingress = status?.loadBalancer?.ingress ?? [];
  if (spec?.type === 'LoadBalancer' || ingress.length === 0) return inList(ingress, field, checkIngress);
  return [forbiddenField(field, "may only be used when `spec.type` is 'LoadBalancer'")];
}

function checkIngress(
  { ip = '', ipMode, hostname = '' }: LoadBalancerIngress,
  field: string,
): readonly FieldError[] {
  const modeErrors =
    ip === ''
      ? when(
          ipMode !== undefined,
          forbiddenField(`${field}.ipMode`, 'may not be specified when `ip` is not set'),
        )
      : ipMode === undefined
        ? [required(`${field}.ipMode`, 'must be specified when `ip` is set')]
        : checkOneOf(ipMode, `${field}.ipMode`, ['Proxy', 'VIP']);
  return [
    ...(ip === '' ? [] : checkAddress(ip, `${field}.ip`)),
    ...modeErrors,
    ...checkOptionalName(dnsSubdomain, hostname, `${field}.hostname`),
    ...when(
      readAddress(hostname) !== null,
      invalidValue(`${field}.hostname`, hostname, 'must be a DNS name, not an IP address'),
    ),
  ];
}

function warn(object: ApiObject): readonly string[] {
  const spec = specOf(object);
  const isHeadless = spec.type === 'ClusterIP' && spec.clusterIP === 'None';
  const hasAddresses = (spec.externalIPs ?? []).length > 0;
  const isAlias = spec.type === 'ExternalName';
  const sentences: readonly (readonly [boolean, string])[] = [
    [
      Object.hasOwn((object.metadata.annotations ?? {}) as object, hintsAnnotation),
      `annotation ${hintsAnnotation} is deprecated, please use service.kubernetes.io/topology-mode instead`,
    ],
    [
      isHeadless && (spec.loadBalancerIP ?? '') !== '',
      'spec.loadBalancerIP is ignored for headless services',
    ],
    [isHeadless && hasAddresses, 'spec.externalIPs is ignored for headless services'],
    [isHeadless && spec.sessionAffinity !== 'None', 'spec.SessionAffinity is ignored for headless services'],
    [
      hasAddresses && !isHeadless && !isAlias,
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    ],
    [
      spec.trafficDistribution === 'PreferClose',
      'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ],
    [isAlias && hasAddresses, 'spec.externalIPs is ignored when spec.type is "ExternalName"'],
    [
      !isAlias && (spec.externalName ?? '') !== '',
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ],
  ];
  const addresses = { clusterIPs: isHeadless ? [] : spec.clusterIPs, externalIPs: spec.externalIPs };
  return [
    ...sentences.filter(([applies]) => applies).map(([, sentence]) => sentence),
    ...Object.entries(addresses).flatMap(([name, list]) =>
      (list ?? []).flatMap((address, index) => warnOfAddress(address, `spec.${name}[${index}]`)),
    ),
    ...warnOfAddress(spec.loadBalancerIP ?? '', 'spec.loadBalancerIP'),
    ...(spec.loadBalancerSourceRanges ?? []).flatMap((range, index) =>
      warnOfRange(range.trim(), `spec.loadBalancerSourceRanges[${index}]`),
    ),
  ];
}
