/**
 * Warnings for probable mistakes in containers, such as a variable that is set twice, or a port that is
 * defined twice. (pkg/api/pod/warnings.go) Pure.
 */

import type { Quantities } from '../../../../api/quantities.ts';
import type { ContainerPort, EnvVar, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { repeatTest } from '../../meta/field-checks.ts';
import { warnOfFraction } from '../resource-names.ts';
import { allContainers, type ContainerAtPath } from './all-containers.ts';

export function warnOfContainers(spec: PodSpec, field: string): readonly string[] {
  const containers = allContainers(spec, field);
  return [
    ...containers.flatMap(({ container, field: at }) => [
      ...countedInBytes.flatMap((name) =>
        (['limits', 'requests'] as const).flatMap((list) =>
          warnOfFraction(container.resources?.[list], name, `${at}.resources.${list}`),
        ),
      ),
      ...warnOfVariables(container.env ?? [], `${at}.env`),
    ]),
    ...warnOfPorts(containers),
  ];
}

/** These resources are counted in bytes, so a fractional amount is probably a mistake. */
const countedInBytes = ['memory', 'ephemeral-storage'] as const;

export function warnOfFractions(quantities: Quantities | undefined, field: string): readonly string[] {
  return countedInBytes.flatMap((name) => warnOfFraction(quantities, name, field));
}

/** Warns of a variable that is set twice, unless the second value refers to the first value. */
function warnOfVariables(variables: readonly EnvVar[], field: string): readonly string[] {
  const repeats = repeatTest();
  return variables.flatMap(({ name, value = '', valueFrom }, index) => {
    const reference = `$(${name})`;
    const extends_ = valueFrom === undefined && value !== reference && value.includes(reference);
    if (!repeats(name) || extends_) return [];
    const shown = JSON.stringify(name);
    return [
      `${field}[${index}]: hides previous definition of ${shown}, which may be dropped when using apply`,
    ];
  });
}

interface PortAtPath {
  readonly port: ContainerPort;
  readonly field: string;
}

/**
 * Each port is compared with at most this many earlier ports of the same number and protocol. Without a
 * limit, the number of warnings would grow with the square of the number of ports.
 */
const maxComparedPorts = 10;

function warnOfPorts(containers: readonly ContainerAtPath[]): readonly string[] {
  const known = new Map<string, PortAtPath[]>();
  const ports = containers.flatMap(({ container, field }) =>
    (container.ports ?? []).map((port, index) => ({ port, field: `${field}.ports[${index}]` })),
  );
  return ports.flatMap((placed) => {
    const { port, field } = placed;
    const key = `${port.containerPort}/${port.protocol}`;
    const others = known.get(key) ?? [];
    if (others.length < maxComparedPorts) known.set(key, [...others, placed]);
    const isHalf = (port.hostIP ?? '') !== '' && (port.hostPort ?? 0) === 0;
    return [
      ...(isHalf ? [`${field}: hostIP set without hostPort: ${showPort(port)}`] : []),
      ...others.slice(0, maxComparedPorts).flatMap((other) => {
        const relation = relationOf(port, other.port);
        return relation === '' ? [] : [`${field}: ${relation} port definition with ${other.field}`];
      }),
    ];
  });
}

function relationOf(a: ContainerPort, b: ContainerPort): string {
  const [portA, portB] = [a.hostPort ?? 0, b.hostPort ?? 0];
  const [addressA, addressB] = [a.hostIP ?? '', b.hostIP ?? ''];
  if (portA === portB && addressA === addressB) return 'duplicate';
  if (portA === 0 || portB === 0) return 'overlapping';
  const isAmbiguous = portA === portB && (addressA === '') !== (addressB === '');
  return isAmbiguous ? 'dangerously ambiguous' : '';
}

/** Formats the port the way Go prints its struct. */
function showPort({
  name = '',
  hostPort = 0,
  containerPort,
  protocol = '',
  hostIP = '',
}: ContainerPort): string {
  return `{Name:${name} HostPort:${hostPort} ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
}
