/** The series of nodes, namespaces, Services and volumes. Pure. */
import { resources } from '../../client/object-ref.ts';
import { allConditions, amountOf, amounts, info, measured, oneOf, type Row } from './series.ts';

const rolePrefix = 'node-role.kubernetes.io/';

export const clusterSeries = [
  measured('node', resources.nodes, ({ metadata, spec, status = {} }) => ({
    info: info({
      kernel_version: status.nodeInfo?.kernelVersion,
      os_image: status.nodeInfo?.osImage,
      container_runtime_version: status.nodeInfo?.containerRuntimeVersion,
      kubelet_version: status.nodeInfo?.kubeletVersion,
      pod_cidr: spec?.podCIDR,
      internal_ip: status.addresses?.find(({ type }) => type === 'InternalIP')?.address,
    }),
    role: Object.keys(metadata.labels ?? {}).flatMap((key) =>
      key.startsWith(rolePrefix) ? info({ role: key.slice(rolePrefix.length) }) : [],
    ),
    spec_unschedulable: spec?.unschedulable ?? false,
    spec_taint: spec?.taints?.flatMap(({ key, value, effect }) => info({ key, value, effect })),
    status_capacity: amounts(status.capacity),
    status_allocatable: amounts(status.allocatable),
    status_condition: allConditions(status.conditions),
  })),
  measured('namespace', resources.namespaces, ({ status }) => ({
    status_phase: oneOf('phase', ['Active', 'Terminating'], status?.phase),
  })),
  measured('resourcequota', resources.resourceQuotas, ({ status }) => ({
    '': (['hard', 'used'] as const).flatMap((type) =>
      Object.entries(status?.[type] ?? {}).map(
        ([resource, amount]): Row => [{ resource, type }, amountOf(amount)],
      ),
    ),
  })),
  measured('service', resources.services, ({ spec, status }) => ({
    info: info({ cluster_ip: spec?.clusterIP, external_name: spec?.externalName }),
    spec_type: info({ type: spec?.type }),
    status_load_balancer_ingress: status?.loadBalancer?.ingress?.flatMap(({ ip, hostname }) =>
      info({ ip, hostname }),
    ),
  })),
  measured('persistentvolume', resources.persistentVolumes, ({ spec, status }) => ({
    info: info({ storageclass: spec?.storageClassName }),
    capacity_bytes: amountOf(spec?.capacity?.storage),
    claim_ref: spec?.claimRef && info({ name: spec.claimRef.name, claim_namespace: spec.claimRef.namespace }),
    status_phase: oneOf('phase', ['Pending', 'Available', 'Bound', 'Released', 'Failed'], status?.phase),
  })),
  measured('persistentvolumeclaim', resources.persistentVolumeClaims, ({ spec, status }) => ({
    info: info({ storageclass: spec?.storageClassName, volumename: spec?.volumeName }),
    access_mode: spec?.accessModes?.flatMap((mode) => info({ access_mode: mode })),
    resource_requests_storage_bytes: amountOf(spec?.resources?.requests?.storage),
    status_phase: oneOf('phase', ['Pending', 'Bound', 'Lost'], status?.phase),
  })),
];
