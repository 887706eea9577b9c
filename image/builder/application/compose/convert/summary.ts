/** Tells what a project gives its user: ports, volumes, and what a trial cannot judge. Pure. */
import { claimsIn, classOf } from './claims.ts';
import type { Conversion } from './conversion.ts';
import { hasHealthcheck, type PodGroup } from './pod-groups.ts';
import type { PodInputs } from './pod-volumes.ts';
import { httpsOf, isLoopback, publishedPorts } from './ports.ts';
import { checkedPorts } from './probes.ts';
import type { Claim } from './sources.ts';

export interface ComposeSummary {
  /** `port` is such as `8080/tcp`, `5000-5010/udp` or `https://shop.local`. */
  readonly ports: readonly Readonly<Record<'port' | 'service', string>>[];
  readonly volumes: readonly Readonly<Record<'claim' | 'size' | 'copies' | 'content', string>>[];
  /** The services with neither a health check nor a port. A trial notices only that they end. */
  readonly unjudged: readonly string[];
}

export function summarize(groups: readonly PodGroup[], inputs: PodInputs): ComposeSummary {
  const { conversion, mounts } = inputs;
  const ports = groups.flatMap(portsOf);
  if (ports.length === 0) reportUnreachable(conversion);
  return {
    ports,
    volumes: claimsIn([...mounts.values()].flat()).map((claim) => describeClaim(claim, inputs)),
    unjudged: groups
      .flatMap(({ members, isJob }) => (isJob ? [] : members))
      .flatMap((one) => (hasHealthcheck(one) || checkedPorts(one).length > 0 ? [] : one.key)),
  };
}

/** Only the user knows which service the visitors need, so each one gets its correction. */
function reportUnreachable(conversion: Conversion): void {
  for (const [key, { ports: [port] = [] }] of Object.entries(conversion.project.services))
    if (port !== undefined)
      conversion.warn(
        ['services', key, 'ports', 0],
        `no port can be reached from outside, and the machines have no proxy of their own. To publish this one, write "${Number.parseInt(port.published ?? '', 10) || port.target}:${port.target}${port.protocol === 'tcp' ? '' : `/${port.protocol}`}", or give the service "x-trivet: { https: true }".`,
      );
}

function portsOf(group: PodGroup): ComposeSummary['ports'] {
  return group.members.flatMap((member) => {
    const ranges: { first: number; last: number; protocol: string }[] = [];
    for (const { number, protocol } of publishedPorts(member, group).filter((one) => !isLoopback(one))) {
      const range = ranges.at(-1);
      if (range?.protocol === protocol && range.last + 1 === number) range.last = number;
      else ranges.push({ first: number, last: number, protocol });
    }
    const https = httpsOf(member);
    return [
      ...ranges.map(({ first, last, protocol }) => `${first}${last > first ? `-${last}` : ''}/${protocol}`),
      ...(https ? [`https://${https.host ?? 'ADDRESS'}`] : []),
      ...(group.hasHostNetwork ? ['all, on its machine'] : []),
    ].map((port) => ({ port, service: member.key }));
  });
}

function describeClaim(claim: Claim, { conversion, fillers }: PodInputs): ComposeSummary['volumes'][number] {
  const { name, settings, isSeeded, localPath } = claim;
  const chosen = classOf(claim, conversion);
  const copies =
    { local: '1', replicated: '2' }[chosen ?? ''] ??
    (chosen ? `by the class ${chosen}` : '2 if the site can fail over');
  const images = fillers.get(claim) ?? [];
  const fromImage =
    images.length > 0
      ? `from the image of ${images.join(' or ')}`
      : `empty${localPath ? `, not the files of ${localPath}` : ''}`;
  return {
    claim: name,
    size: settings.size ?? 'grows',
    copies,
    content: isSeeded ? 'from the project' : fromImage,
  };
}
