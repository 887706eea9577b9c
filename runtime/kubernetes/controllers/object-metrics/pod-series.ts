/** The series of pods and their containers. Pure. */
import type { Container, ContainerStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import {
  amounts,
  info,
  measured,
  oneCondition,
  oneOf,
  owners,
  type Row,
  type Series,
  secondsOf,
} from './series.ts';

export const podSeries = measured('pod', resources.pods, ({ metadata, spec, status = {} }) => {
  const creator = metadata.ownerReferences?.find(({ controller }) => controller);
  const node = spec?.nodeName;
  return {
    info: info({
      node,
      host_ip: status.hostIP,
      pod_ip: status.podIP,
      host_network: spec?.hostNetwork ?? false,
      priority_class: spec?.priorityClassName,
      created_by_kind: creator?.kind,
      created_by_name: creator?.name,
    }),
    owner: owners(metadata),
    start_time: secondsOf(status.startTime),
    deletion_timestamp: secondsOf(metadata.deletionTimestamp),
    status_phase: oneOf('phase', ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'], status.phase),
    status_qos_class: oneOf('qos_class', ['BestEffort', 'Burstable', 'Guaranteed'], status.qosClass),
    status_ready: oneCondition(status.conditions, 'Ready'),
    status_scheduled: oneCondition(status.conditions, 'PodScheduled'),
    status_unschedulable: status.conditions?.some(({ reason }) => reason === 'Unschedulable') || undefined,
    status_reason: status.reason ? info({ reason: status.reason }) : [],
    spec_volumes_persistentvolumeclaims_info: spec?.volumes?.flatMap(
      ({ name, persistentVolumeClaim: claim }) =>
        claim ? info({ volume: name, persistentvolumeclaim: claim.claimName }) : [],
    ),
    ...containerSeries('container', node, spec?.containers, status.containerStatuses),
    ...containerSeries('init_container', node, spec?.initContainers, status.initContainerStatuses),
  };
});

function containerSeries(
  prefix: string,
  node: string | undefined,
  containers: readonly Container[] = [],
  statuses: readonly ContainerStatus[] = [],
): Series {
  const each = (read: (status: ContainerStatus) => Row[1]) =>
    statuses.map((one): Row => [{ container: one.name }, read(one)]);
  const reasons = (read: (status: ContainerStatus) => string | undefined) =>
    statuses.flatMap((one) => (read(one) ? info({ container: one.name, reason: read(one) }) : []));
  const reserved = (kind: 'requests' | 'limits') =>
    containers.flatMap(({ name, resources }) => amounts(resources?.[kind], { container: name, node }));
  const series = {
    info: statuses.flatMap(({ name, image, imageID, containerID }) => {
      const wanted = containers.find((one) => one.name === name)?.image;
      return info({
        container: name,
        image,
        image_spec: wanted,
        image_id: imageID,
        container_id: containerID,
      });
    }),
    resource_requests: reserved('requests'),
    resource_limits: reserved('limits'),
    status_ready: each(({ ready }) => ready ?? false),
    status_restarts_total: each(({ restartCount }) => restartCount ?? 0),
    status_running: each(({ state }) => !!state?.running),
    status_waiting: each(({ state }) => !!state?.waiting),
    status_terminated: each(({ state }) => !!state?.terminated),
    status_waiting_reason: reasons(({ state }) => state?.waiting?.reason),
    status_terminated_reason: reasons(({ state }) => state?.terminated?.reason),
    status_last_terminated_reason: reasons(({ lastState }) => lastState?.terminated?.reason),
    status_last_terminated_exitcode: each(({ lastState }) => lastState?.terminated?.exitCode),
  };
  return Object.fromEntries(Object.entries(series).map(([name, rows]) => [`${prefix}_${name}`, rows]));
}
