/**
 * Checks the fields for user namespaces, strict groups and device claims. Trivet's nodes lack these features,
 * so pods that ask for them are refused. Templates get a warning (`differences/`). Pure.
 */
import { dnsLabel, dnsSubdomain } from '../../../../api/objects/name-rules.ts';
import type { PodResourceClaim, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { refusedInPods } from '../../../differences/support.ts';
import { forbiddenField, invalidValue } from '../../field-errors.ts';
import { checkFilledName, checkName, checkUnique, inList, when } from '../../meta/field-checks.ts';
import { allContainers } from './all-containers.ts';

export function refuseUnsupported({
  hostUsers,
  securityContext,
  resourceClaims = [],
}: PodSpec): readonly FieldError[] {
  return [
    ...when(hostUsers === false, forbiddenField('spec.hostUsers', refusedInPods.hostUsers)),
    ...when(
      securityContext?.supplementalGroupsPolicy === 'Strict',
      forbiddenField('spec.securityContext.supplementalGroupsPolicy', refusedInPods.supplementalGroupsPolicy),
    ),
    ...when(resourceClaims.length > 0, forbiddenField('spec.resourceClaims', refusedInPods.resourceClaims)),
  ];
}

export function checkHostUsers(spec: PodSpec, field: string): readonly FieldError[] {
  const containers = allContainers(spec, field);
  if (spec.hostUsers !== false)
    return containers
      .filter(({ container }) => container.securityContext?.procMount === 'Unmasked')
      .map((one) =>
        invalidValue(
          `${one.field}.securityContext.procMount`,
          'Unmasked',
          '`hostUsers` must be false to use `Unmasked`',
        ),
      );
  const shared = { hostNetwork: spec.hostNetwork, HostPID: spec.hostPID, HostIPC: spec.hostIPC };
  return [
    ...Object.entries(shared).flatMap(([name, isShared]) => (isShared ? `${field}.${name}` : [])),
    ...containers.flatMap((one) => (one.container.volumeDevices ? `${one.field}.volumeDevices` : [])),
  ].map((at) => forbiddenField(at, 'when `hostUsers` is false'));
}

export function checkPodClaims(claims: readonly PodResourceClaim[], field: string): readonly FieldError[] {
  return [
    ...checkUnique(claims, field, ({ name }) => name, '.name'),
    ...inList(claims, field, (claim, at) => {
      const sources = (['resourceClaimName', 'resourceClaimTemplateName'] as const).filter(
        (name) => claim[name] !== undefined,
      );
      return [
        ...checkFilledName(dnsLabel, claim.name, `${at}.name`),
        ...when(
          sources.length !== 1,
          invalidValue(at, claim, 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`'),
        ),
        ...sources.flatMap((name) => checkName(dnsSubdomain, claim[name], `${at}.${name}`)),
      ];
    }),
  ];
}
