/**
 * Checks the status of a pod, which the kubelet and the scheduler write. (pkg/apis/core/validation,
 * ValidatePodStatusUpdate) Pure.
 */
import { readAddress } from '../../../../../base/ip-address.ts';
import { dnsSubdomain, labelKey } from '../../../../api/objects/name-rules.ts';
import type { Pod, PodSpec, PodStatus } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, invalidValue } from '../../field-errors.ts';
import { checkAddress, isDualStack } from '../../meta/addresses.ts';
import { checkName, checkNotNegative, inList, when } from '../../meta/field-checks.ts';
import { restartTestOf } from './check-restarts.ts';

const ownConditions = ['PodScheduled', 'Ready', 'Initialized'];

export function checkPodStatus(next: Pod, old: Pod): readonly FieldError[] {
  const [after, before] = [next.status ?? {}, old.status ?? {}] as const;
  const spec = old.spec ?? { containers: [] };
  const nominated = after.nominatedNodeName ?? '';
  const isNominated = nominated !== '' && nominated !== before.nominatedNodeName;
  return [
    ...inList(after.conditions, 'status.conditions', (one, at) => [
      ...checkNotNegative(one.observedGeneration, `${at}.observedGeneration`),
      ...(ownConditions.includes(one.type) ? [] : checkName(labelKey, one.type, `${at}.Type`)),
    ]),
    ...checkNotNegative(after.observedGeneration, 'status.observedGeneration'),
    ...when(
      isNominated && Boolean(spec.nodeName),
      forbiddenField('status.nominatedNodeName', 'may not be set on pods that are already bound to a node'),
    ),
    ...(isNominated ? checkName(dnsSubdomain, nominated, 'status.nominatedNodeName') : []),
    ...when(
      (after.qosClass ?? '') !== (before.qosClass ?? ''),
      invalidValue('status.qosClass', after.qosClass ?? '', 'field is immutable'),
    ),
    ...checkStates(after, before, spec),
    ...checkPodAddresses(after),
    ...checkHostAddresses(after),
  ];
}

/** Refuses a status in which an ended container runs again, although its restart policy forbids that. */
export function checkStates(after: PodStatus, before: PodStatus, spec: PodSpec): readonly FieldError[] {
  const mayRestart = restartTestOf(spec);
  return [
    ...checkNotRestarted(after, before, 'containerStatuses', mayRestart),
    ...checkNotRestarted(after, before, 'initContainerStatuses', mayRestart),
    ...checkNotRestarted(after, before, 'ephemeralContainerStatuses', () => false),
  ];
}

function checkNotRestarted(
  next: PodStatus,
  old: PodStatus,
  list: 'containerStatuses' | 'initContainerStatuses' | 'ephemeralContainerStatuses',
  mayRestart: (name: string, exitCode: number) => boolean,
): readonly FieldError[] {
  const running = new Set(
    next[list]?.filter((one) => one.state?.terminated === undefined).map(({ name }) => name),
  );
  return inList(old[list], `status.${list}`, ({ name, state }, at) => {
    if (state?.terminated === undefined || mayRestart(name, state.terminated.exitCode)) return [];
    const why = 'may not be transitioned to non-terminated state';
    return when(running.has(name), forbiddenField(`${at}.state`, why));
  });
}

function checkPodAddresses({ podIPs = [] }: PodStatus): readonly FieldError[] {
  const field = 'status.podIPs';
  return [...inList(podIPs, field, ({ ip }, at) => checkAddress(ip, at)), ...checkFamilies(podIPs, field)];
}

function checkHostAddresses({ hostIP = '', hostIPs = [] }: PodStatus): readonly FieldError[] {
  const field = 'status.hostIPs';
  const [first] = hostIPs;
  return [
    ...when(
      first !== undefined && first.ip !== hostIP,
      invalidValue(`${field}[0].ip`, first?.ip, 'must be equal to `hostIP`'),
    ),
    ...inList(hostIPs, field, ({ ip }, at) => checkAddress(ip, at)),
    ...checkFamilies(hostIPs, field),
  ];
}

function checkFamilies(addresses: readonly { readonly ip: string }[], field: string): readonly FieldError[] {
  if (addresses.length < 2) return [];
  const families = addresses.map(({ ip }) => readAddress(ip)?.family);
  const isWrong = addresses.length > 2 || !isDualStack(families);
  return when(isWrong, invalidValue(field, addresses, 'may specify no more than one IP for each IP family'));
}
