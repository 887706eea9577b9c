/**
 * The checks that apply to main, init and ephemeral containers. (pkg/apis/core/validation,
 * validateContainerCommon) Pure.
 */
import { dnsLabel } from '../../../../api/objects/name-rules.ts';
import type {
  Container,
  ContainerPort,
  PodSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, invalidValue, required } from '../../field-errors.ts';
import {
  checkFilled,
  checkFilledName,
  checkFilledOneOf,
  checkName,
  checkPort,
  inList,
  repeatTest,
  when,
} from '../../meta/field-checks.ts';
import { portName } from '../../meta/names.ts';
import { protocols } from '../endpoints.ts';
import { checkRequirements } from '../resource-requirements.ts';
import { checkDevices, checkMounts, type Volumes } from './check-mounts.ts';
import { checkResizePolicy } from './check-restarts.ts';
import { checkContainerSecurity } from './check-security.ts';
import { checkVariableSources, checkVariables } from './check-variables.ts';

export const pullPolicies = ['Always', 'IfNotPresent', 'Never'];
const messagePolicies = ['File', 'FallbackToLogsOnError'];

export function checkContainer(
  container: Container,
  spec: PodSpec,
  volumes: Volumes,
  field: string,
): readonly FieldError[] {
  const claims = (spec.resourceClaims ?? []).map(({ name }) => name);
  return [
    ...checkFilledName(dnsLabel, container.name, `${field}.name`),
    ...checkFilled(container.image, `${field}.image`),
    ...checkFilledOneOf(
      container.terminationMessagePolicy,
      `${field}.terminationMessagePolicy`,
      messagePolicies,
    ),
    ...checkPorts(container.ports, `${field}.ports`),
    ...checkVariables(container.env, volumes, `${field}.env`),
    ...checkVariableSources(container.envFrom, `${field}.envFrom`),
    ...checkMounts(container, volumes, `${field}.volumeMounts`),
    ...checkDevices(container, volumes, `${field}.volumeDevices`),
    ...checkFilledOneOf(container.imagePullPolicy, `${field}.imagePullPolicy`, pullPolicies),
    ...checkRequirements(container.resources, `${field}.resources`, claims),
    ...checkResizePolicy(container, spec, `${field}.resizePolicy`),
    ...checkContainerSecurity(container.securityContext, `${field}.securityContext`),
  ];
}

/**
 * Refuses an image name that begins or ends with whitespace. Call this function for pods only: kube-apiserver
 * still accepts such names in templates, because existing templates may contain them.
 */
export function checkImageSpaces({ image = '' }: Container, field: string): readonly FieldError[] {
  const why = 'must not have leading or trailing whitespace';
  return when(image.trim() !== image, invalidValue(`${field}.image`, image, why));
}

function checkPorts(ports: readonly ContainerPort[] | undefined, field: string): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(ports, field, ({ name = '', containerPort = 0, hostPort = 0, protocol }, at) => {
    const ofName = name === '' ? [] : checkName(portName, name, `${at}.name`);
    return [
      ...ofName,
      ...when(repeats(name) && name !== '' && ofName.length === 0, duplicate(`${at}.name`, name)),
      ...(containerPort === 0
        ? [required(`${at}.containerPort`)]
        : checkPort(containerPort, `${at}.containerPort`)),
      ...(hostPort === 0 ? [] : checkPort(hostPort, `${at}.hostPort`)),
      ...checkFilledOneOf(protocol, `${at}.protocol`, protocols),
    ];
  });
}
