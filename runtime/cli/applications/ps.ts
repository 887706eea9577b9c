/** `trivet ps`: a row for each container of the services. */

import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { hasEnded } from '../../components/problems/application-problems.ts';
import { namedImage, versionOf } from '../../kubernetes/api/image-versions.ts';
import type { Service as Network, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isStopped } from '../../kubernetes/api/service-commands.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { replicasOf } from '../../kubernetes/controllers/writers/claim-use.ts';
import { portRangesOf } from '../../kubernetes/network/services/port-ranges.ts';
import { alignColumns } from '../align-columns.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { findServices, listOf, type Service } from './find-services.ts';
import { describeState, listPods, oneOffPodsOf, podsOf, statusIn } from './service-pods.ts';

const maxShownPorts = 8;

export async function psCommand(api: ApiAccess, input: Input): Promise<void> {
  const services = await findServices(api, input.args);
  const [pods, networks] = [await listPods(api, services), await listOf(api, resources.services)];
  const rows = services.flatMap((service) => rowsOf(service, pods, networks));
  const cells = rows.map((row) => [
    row.service,
    row.state,
    row.node ?? '',
    String(row.restarts ?? ''),
    [...row.ports.slice(0, maxShownPorts), ...(row.ports.length > maxShownPorts ? ['…'] : [])].join(', '),
    row.image,
  ]);
  const table = alignColumns([['SERVICE', 'STATE', 'MACHINE', 'RESTARTS', 'PORTS', 'IMAGE'], ...cells]);
  print(input, rows, rows.length > 0 ? table : ['The cluster has no services.']);
}

export function rowsOf(service: Service, all: readonly Pod[], networks: readonly Network[]) {
  const { title, container, workload } = service;
  const rowOf = (state: string, pod?: Pod, ports: readonly string[] = []) => ({
    service: title,
    image: imageOf(service, pod),
    state,
    node: pod?.spec?.nodeName ?? null,
    pod: pod?.metadata?.name ?? null,
    restarts: (pod && statusIn(pod, container)?.restartCount) ?? null,
    ports,
  });
  const pods = podsOf(service, all);
  const living = pods.filter((pod) => !hasEnded(pod));
  const ports = portsOf(service, networks);
  const rows = living.map((pod) => rowOf(describeState(pod, container), pod, ports));
  const last = workload.kind.endsWith('Job') ? pods.at(-1) : undefined;
  const runs = oneOffPodsOf(service, all).filter((pod) => !hasEnded(pod));
  return [
    ...(rows.length > 0 ? rows : [rowOf(describeIdle(service, last), last, ports)]),
    ...runs.map((pod) => rowOf('one-off command', pod)),
  ];
}

/** The workload's version says nothing about a pod that still has the previous image. */
function imageOf({ workload, template, container }: Service, pod: Pod | undefined): string {
  const [wanted = '', running = wanted] = [template.spec, pod?.spec].map(
    (spec) =>
      [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].find(({ name }) => name === container)
        ?.image,
  );
  return namedImage(running, running === wanted ? versionOf(workload.metadata) : undefined);
}

function describeIdle({ workload, container }: Service, last: Pod | undefined): string {
  const result = last && describeState(last, container);
  if (isStopped(workload)) return 'stopped';
  if (workload.kind === 'CronJob') return result ? `scheduled, last run ${result}` : 'scheduled';
  if (workload.kind === 'Job' && result) return result;
  return replicasOf(workload) === 0 ? 'no replicas' : 'no container';
}

/** Returns the ports that clients outside of the cluster reach. */
function portsOf({ namespace, template }: Service, networks: readonly Network[]): readonly string[] {
  const write = (outer: unknown, inner: unknown, protocol = 'TCP') =>
    `${outer}->${inner}/${protocol.toLowerCase()}`;
  const published = networks.flatMap((network) => {
    const { metadata, spec: { selector, type, ports = [] } = {} } = network;
    const ranges = portRangesOf(network);
    const labels = Object.entries(selector ?? { '': '' });
    if (metadata?.namespace !== namespace) return [];
    if (labels.some(([key, value]) => template.metadata?.labels?.[key] !== value)) return [];
    return ports.flatMap((one) => {
      const { port, nodePort, targetPort = port, protocol } = one;
      const outer = type === 'LoadBalancer' ? port : nodePort;
      const end = ranges.has(one) ? `-${ranges.get(one)}` : '';
      return outer ? write(outer + end, targetPort + end, protocol) : [];
    });
  });
  const ofHost = (template.spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ hostPort, containerPort, protocol }) =>
      hostPort ? write(hostPort, containerPort, protocol) : [],
    );
  return [...published, ...ofHost];
}
