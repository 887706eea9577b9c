/** Checks the security settings of a pod and its containers. (pkg/apis/core/validation) Pure. */
import type {
  AppArmorProfile,
  PodSecurityContext,
  PodSpec,
  SeccompProfile,
  SecurityContext,
  Sysctl,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, invalidValue, required } from '../../field-errors.ts';
import {
  checkLength,
  checkOneOf,
  checkOptionalOneOf,
  checkUserId,
  inList,
  repeatTest,
  when,
} from '../../meta/field-checks.ts';
import { checkDescendingPath } from '../volumes/paths.ts';
import { checkWindowsOptions } from './check-windows.ts';

const profileTypes = ['Localhost', 'RuntimeDefault', 'Unconfined'];

export function checkPodSecurity(spec: PodSpec, field: string): readonly FieldError[] {
  const context = spec.securityContext;
  if (context === undefined) return [];
  const sharesTwice = spec.shareProcessNamespace === true && spec.hostPID === true;
  return [
    ...checkUserId(context.fsGroup, `${field}.fsGroup`),
    ...checkUserId(context.runAsUser, `${field}.runAsUser`),
    ...checkUserId(context.runAsGroup, `${field}.runAsGroup`),
    ...inList(context.supplementalGroups, `${field}.supplementalGroups`, checkUserId),
    ...when(
      sharesTwice,
      invalidValue(
        `${field}.shareProcessNamespace`,
        true,
        'ShareProcessNamespace and HostPID cannot both be enabled',
      ),
    ),
    ...checkSysctls(spec, context, `${field}.sysctls`),
    ...checkOptionalOneOf(context.fsGroupChangePolicy, `${field}.fsGroupChangePolicy`, [
      'Always',
      'OnRootMismatch',
    ]),
    ...checkSeccomp(context.seccompProfile, `${field}.seccompProfile`),
    ...checkWindowsOptions(context.windowsOptions, `${field}.windowsOptions`),
    ...checkAppArmor(context.appArmorProfile, `${field}.appArmorProfile`),
    ...checkOptionalOneOf(context.supplementalGroupsPolicy, `${field}.supplementalGroupsPolicy`, [
      'Merge',
      'Strict',
    ]),
    ...checkOptionalOneOf(context.seLinuxChangePolicy, `${field}.seLinuxChangePolicy`, ['Recursive']),
  ];
}

export function checkContainerSecurity(
  context: SecurityContext | undefined,
  field: string,
): readonly FieldError[] {
  if (context === undefined) return [];
  const { procMount, privileged, allowPrivilegeEscalation, capabilities } = context;
  const isHeld = allowPrivilegeEscalation === false;
  const contradicts = (what: string): FieldError =>
    invalidValue(field, context, `cannot set \`allowPrivilegeEscalation\` to false and ${what}`);
  return [
    ...checkUserId(context.runAsUser, `${field}.runAsUser`),
    ...checkUserId(context.runAsGroup, `${field}.runAsGroup`),
    ...checkOptionalOneOf(procMount, `${field}.procMount`, ['Default', 'Unmasked']),
    ...checkSeccomp(context.seccompProfile, `${field}.seccompProfile`),
    ...when(isHeld && privileged === true, contradicts('`privileged` to true')),
    ...(isHeld ? (capabilities?.add ?? []) : [])
      .filter((name) => name === 'CAP_SYS_ADMIN')
      .map((name) => contradicts(`\`capabilities.Add\` ${name}`)),
    ...checkWindowsOptions(context.windowsOptions, `${field}.windowsOptions`),
    ...checkAppArmor(context.appArmorProfile, `${field}.appArmorProfile`),
  ];
}

function checkSeccomp(profile: SeccompProfile | undefined, field: string): readonly FieldError[] {
  if (profile === undefined) return [];
  const { type, localhostProfile } = profile;
  const at = `${field}.localhostProfile`;
  const isLocal = type === 'Localhost';
  const only = 'can only be set when seccomp type is Localhost';
  const ofProfile = isLocal
    ? localhostProfile === undefined
      ? [required(at, 'must be set when seccomp type is Localhost')]
      : checkDescendingPath(localhostProfile, at)
    : when(localhostProfile !== undefined, invalidValue(at, profile, only));
  return [...checkProfileType(type, 'seccompProfile', `${field}.type`), ...ofProfile];
}

export function checkAppArmor(profile: AppArmorProfile | undefined, field: string): readonly FieldError[] {
  if (profile === undefined) return [];
  const { type, localhostProfile: path } = profile;
  const at = `${field}.localhostProfile`;
  if (type !== 'Localhost') {
    const errors = checkProfileType(type, 'appArmorProfile', `${field}.type`);
    const isWrong = errors.length === 0 && path !== undefined;
    return [
      ...errors,
      ...when(isWrong, invalidValue(at, path, 'can only be set when AppArmor type is Localhost')),
    ];
  }
  const missing = required(at, 'must be set when AppArmor type is Localhost');
  if (path === undefined) return [missing];
  return [
    ...(path.trim() !== path
      ? [invalidValue(at, path, 'must not be padded with whitespace')]
      : when(path === '', missing)),
    ...checkLength(path, at, 4095),
  ];
}

function checkProfileType(type: string | undefined, name: string, field: string): readonly FieldError[] {
  if (!type) return [required(field, `type is required when ${name} is set`)];
  return checkOneOf(type, field, profileTypes);
}

const sysctlWords = '[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const sysctlName = `^(${sysctlWords}[\\./])*${sysctlWords}$`;
const maxSysctlLength = 253;

function checkSysctls(spec: PodSpec, context: PodSecurityContext, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(context.sysctls, field, ({ name }: Sysctl, at) => {
    const why = `must have at most ${maxSysctlLength} characters and match regex ${sysctlName}`;
    const ofName =
      name === ''
        ? [required(`${at}.name`)]
        : isSysctl(name)
          ? when(repeats(name), duplicate(`${at}.name`, name))
          : [invalidValue(`${at}.name`, name, why)];
    return [...ofName, ...checkNotOfNode(spec, name, `${at}.name`)];
  });
}

function isSysctl(name: string): boolean {
  return (
    name.length <= maxSysctlLength &&
    name.split(/[./]/).every((part) => /^[a-z0-9]([-_a-z0-9]*[a-z0-9])?$/.test(part))
  );
}

/**
 * Refuses network or IPC sysctls if the pod shares that namespace with the node, because the sysctls would
 * then change the node.
 */
function checkNotOfNode(
  { hostNetwork, hostIPC }: PodSpec,
  name: string,
  field: string,
): readonly FieldError[] {
  const dotted = name.replaceAll('/', '.');
  const isOfNetwork = dotted.startsWith('net.');
  const isOfIpc = /^(kernel\.(shm|msg)|fs\.mqueue\.)|^kernel\.sem$/.test(dotted);
  const why = (what: string): FieldError =>
    invalidValue(field, name, `may not be specified when '${what}' is true`);
  return [
    ...when(hostNetwork === true && isOfNetwork, why('hostNetwork')),
    ...when(hostIPC === true && isOfIpc, why('hostIPC')),
  ];
}
