/** With a host in a probe or hook, a pod can make its node send requests anywhere. Pure. */
import type { PodSpec } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { containersOf, distinct, plural, quoteAll, type Violation } from './checks.ts';

export function checkProbeHosts(spec: PodSpec): Violation | null {
  const found = containersOf(spec).flatMap(
    ({ name, livenessProbe, readinessProbe, startupProbe, lifecycle }) =>
      [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
        .flatMap((one) => [one?.httpGet?.host, one?.tcpSocket?.host])
        .flatMap((host) => (host ? { name, host } : [])),
  );
  if (found.length === 0) return null;
  const [names, hosts] = [distinct(found.map(({ name }) => name)), distinct(found.map(({ host }) => host))];
  const reason = 'probe or lifecycle host';
  const subject = `${plural('container', names.length)} ${quoteAll(names)} ${names.length === 1 ? 'uses' : 'use'}`;
  return { reason, detail: `${subject} ${plural(reason, hosts.length)} ${quoteAll(hosts)}` };
}
