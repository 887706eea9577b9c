/**
 * Reads the annotation that extends ports of a Service to ranges. The Service lists the first port of each
 * range, and the further ports lead to the same numbers at that port's endpoints. Pure.
 */
import type { Service, ServicePort } from '../../api/schemas/generated/types/api-core-v1.ts';
import { maxRangedPorts, portRangesAnnotation } from '../service-annotations.ts';

/** The last port of each range, by the listed port with which it begins. */
type PortRanges = ReadonlyMap<ServicePort, number>;

/** Returns no range if `whyNoRanges` has a reason. */
export function portRangesOf(service: Service): PortRanges {
  const ranges = readRanges(service);
  return typeof ranges === 'string' ? new Map() : ranges;
}

/** Returns full sentences if the annotation has no effect. */
export function whyNoRanges(service: Service): string | null {
  const ranges = readRanges(service);
  return typeof ranges === 'string'
    ? `The ranges in ${portRangesAnnotation} are not forwarded. ${ranges}`
    : null;
}

/** Returns the listed ports, and then the further ports of the ranges. */
export function everyPortOf(service: Service): readonly ServicePort[] {
  const further = [...portRangesOf(service)].flatMap(([{ port, protocol = 'TCP' }, last]) =>
    Array.from({ length: last - port }, (_, index) => ({ port: port + 1 + index, protocol })),
  );
  return [...(service.spec?.ports ?? []), ...further];
}

/** Returns the parts of a range whose ports all pass the test, such as `5001-5009`. */
export function partsOfRange(
  first: number,
  last: number,
  test: (port: number) => boolean,
): readonly string[] {
  const parts: string[] = [];
  for (let port = first, start = first; port <= last + 1; port += 1) {
    if (port <= last && test(port)) continue;
    if (port > start) parts.push(port - 1 > start ? `${start}-${port - 1}` : String(start));
    start = port + 1;
  }
  return parts;
}

function readRanges({ metadata, spec = {} }: Service): PortRanges | string {
  const ranges = new Map<ServicePort, number>();
  let count = 0;
  for (const text of new Set(metadata?.annotations?.[portRangesAnnotation]?.match(/[^\s,]+/g))) {
    const [, from, to, name = ''] = /^(\d+)-(\d+)\/(tcp|udp|sctp)$/i.exec(text) ?? [];
    const [first, last] = [Number(from), Number(to)];
    if (!(first < last && last <= 65_535)) return 'Write each range like 10000-20000/udp.';
    const [listed, ...others] = (spec.ports ?? []).filter(
      ({ port, protocol = 'TCP' }) => protocol === name.toUpperCase() && port >= first && port <= last,
    );
    if (listed?.port !== first || (listed.targetPort ?? first) !== first || others.length > 0)
      return `List only the first port of ${text} in the Service, with the same number as its targetPort.`;
    if (spec.sessionAffinity === 'ClientIP' || spec.loadBalancerSourceRanges?.length)
      return 'Remove sessionAffinity and loadBalancerSourceRanges.';
    count += last - first + 1;
    if (count > maxRangedPorts) return `Shorten them to ${maxRangedPorts} ports in all.`;
    ranges.set(listed, last);
  }
  return ranges;
}
