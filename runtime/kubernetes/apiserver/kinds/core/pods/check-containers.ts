/**
 * Checks the containers of a pod, with the special rules for init containers and ephemeral containers.
 * (pkg/apis/core/validation) Pure.
 */
import type {
  Container,
  EphemeralContainer,
  PodSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { duplicate, forbiddenField, notFoundValue, required } from '../../field-errors.ts';
import { inList, repeatTest, when } from '../../meta/field-checks.ts';
import { checkContainer, checkImageSpaces } from './check-container.ts';
import type { Volumes } from './check-mounts.ts';
import {
  checkLifecycle,
  checkLivenessOrStartupProbe,
  checkReadinessProbe,
  type GracePeriod,
} from './check-probes.ts';
import { checkInitRestarts, checkRestartRules } from './check-restarts.ts';

export function checkContainers(spec: PodSpec, volumes: Volumes, field: string): readonly FieldError[] {
  return [
    ...checkMainContainers(spec, volumes, `${field}.containers`),
    ...checkInitContainers(spec, volumes, `${field}.initContainers`),
    ...checkEphemeral(spec, volumes, `${field}.ephemeralContainers`),
  ];
}

function checkMainContainers(spec: PodSpec, volumes: Volumes, field: string): readonly FieldError[] {
  const { terminationGracePeriodSeconds: grace } = spec;
  // `ServedKind.normalize` gives null for an empty required list, as Go does.
  const containers = spec.containers ?? [];
  if (containers.length === 0) return [required(field)];
  const repeats = repeatTest();
  return [
    ...inList(containers, field, (container, at) => [
      ...checkContainer(container, spec, volumes, at),
      ...when(repeats(container.name), duplicate(`${at}.name`, container.name)),
      ...checkHooks(container, grace, at),
      ...checkRestartRules(container, at),
    ]),
    ...checkHostPorts(containers, field),
  ];
}

const hooks = ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const;

function checkInitContainers(spec: PodSpec, volumes: Volumes, field: string): readonly FieldError[] {
  const repeats = repeatTest((spec.containers ?? []).map(({ name }) => name));
  return inList(spec.initContainers, field, (container, at) => {
    const { name, restartPolicy } = container;
    const why = 'may not be set for init containers without restartPolicy=Always';
    const ofHooks =
      restartPolicy === 'Always'
        ? checkHooks(container, spec.terminationGracePeriodSeconds, at)
        : hooks
            .filter((hook) => container[hook] !== undefined)
            .map((hook) => forbiddenField(`${at}.${hook}`, why));
    return [
      ...checkContainer(container, spec, volumes, at),
      ...checkInitRestarts(container, at),
      ...when(repeats(name) && name !== '', duplicate(`${at}.name`, name)),
      // Init containers run one after the other, so they may use the same ports. Each container is checked as
      // a list with one item, so the errors always have the index 0, as in kube-apiserver.
      ...checkHostPorts([container], field),
      ...ofHooks,
    ];
  });
}

/** Fields that an ephemeral container cannot have, because it only serves to inspect a running pod. */
const notEphemeral: readonly (keyof EphemeralContainer)[] = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
];

function checkEphemeral(spec: PodSpec, volumes: Volumes, field: string): readonly FieldError[] {
  const others = new Set(
    [...(spec.containers ?? []), ...(spec.initContainers ?? [])].map(({ name }) => name),
  );
  const repeats = repeatTest([...others]);
  const why = 'cannot be set for an Ephemeral Container';
  return inList(spec.ephemeralContainers, field, (container, at) => {
    const { name, targetContainerName: target = '' } = container;
    return [
      ...checkContainer(container, spec, volumes, at),
      ...checkImageSpaces(container, at),
      ...when(repeats(name), duplicate(`${at}.name`, name)),
      ...when(target !== '' && !others.has(target), notFoundValue(`${at}.targetContainerName`, target)),
      ...notEphemeral
        .filter((part) => isSet(container[part]))
        .map((part) => forbiddenField(`${at}.${part}`, why)),
      ...inList(container.volumeMounts, `${at}.volumeMounts`, (mount, place) =>
        (['subPath', 'subPathExpr'] as const)
          .filter((part) => (mount[part] ?? '') !== '')
          .map((part) => forbiddenField(`${place}.${part}`, why)),
      ),
    ];
  });
}

function isSet(value: unknown): boolean {
  return value !== undefined && (typeof value !== 'object' || Object.keys(value as object).length > 0);
}

function checkHooks(container: Container, grace: GracePeriod, field: string): readonly FieldError[] {
  return [
    ...checkLifecycle(container.lifecycle, grace, `${field}.lifecycle`),
    ...checkLivenessOrStartupProbe(container.livenessProbe, grace, `${field}.livenessProbe`),
    ...checkReadinessProbe(container.readinessProbe, grace, `${field}.readinessProbe`),
    ...checkLivenessOrStartupProbe(container.startupProbe, grace, `${field}.startupProbe`),
  ];
}

function checkHostPorts(containers: readonly Container[], field: string): readonly FieldError[] {
  const repeats = repeatTest();
  return inList(containers, field, ({ ports }, at) =>
    inList(ports, `${at}.ports`, ({ protocol = '', hostIP = '', hostPort = 0 }, place) => {
      const key = `${protocol}/${hostIP}/${hostPort}`;
      return when(hostPort !== 0 && repeats(key), duplicate(`${place}.hostPort`, key));
    }),
  );
}
