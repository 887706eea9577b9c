/** Finds the printer of a resource, which makes the table that `kubectl get` shows. */
import type { Resource } from '../resources/resource.ts';
import { defaultPrinter, type Printer } from './printer.ts';
import * as access from './printers/access.ts';
import { horizontalPodAutoscalers } from './printers/autoscalers.ts';
import * as cluster from './printers/cluster.ts';
import { devicePrinters } from './printers/devices.ts';
import { events } from './printers/events.ts';
import * as network from './printers/network.ts';
import { pods } from './printers/pods.ts';
import * as policies from './printers/policies.ts';
import * as volumes from './printers/volumes.ts';
import * as workloads from './printers/workloads.ts';

const byGroup: Readonly<Record<string, Readonly<Record<string, Printer>>>> = {
  '': {
    componentstatuses: cluster.componentStatuses,
    configmaps: access.configMaps,
    endpoints: network.endpoints,
    events,
    namespaces: cluster.namespaces,
    nodes: cluster.nodes,
    persistentvolumeclaims: volumes.persistentVolumeClaims,
    persistentvolumes: volumes.persistentVolumes,
    pods,
    podtemplates: workloads.podTemplates,
    replicationcontrollers: workloads.replicationControllers,
    get resourcequotas() {
      return cluster.resourceQuotas;
    },
    secrets: access.secrets,
    get serviceaccounts() {
      return access.serviceAccounts;
    },
    services: network.services,
  },
  apps: {
    controllerrevisions: workloads.controllerRevisions,
    daemonsets: workloads.daemonSets,
    deployments: workloads.deployments,
    replicasets: workloads.replicaSets,
    statefulsets: workloads.statefulSets,
  },
  autoscaling: { horizontalpodautoscalers: horizontalPodAutoscalers },
  batch: { cronjobs: workloads.cronJobs, jobs: workloads.jobs },
  'admissionregistration.k8s.io': {
    mutatingwebhookconfigurations: policies.webhookConfigurations,
    validatingadmissionpolicies: policies.validatingAdmissionPolicies,
    validatingadmissionpolicybindings: policies.admissionPolicyBindings,
    mutatingadmissionpolicies: policies.mutatingAdmissionPolicies,
    mutatingadmissionpolicybindings: policies.admissionPolicyBindings,
    validatingwebhookconfigurations: policies.webhookConfigurations,
  },
  'apiregistration.k8s.io': { apiservices: cluster.apiServices },
  'certificates.k8s.io': { certificatesigningrequests: access.certificateSigningRequests },
  'coordination.k8s.io': { leases: policies.leases },
  'discovery.k8s.io': { endpointslices: network.endpointSlices },
  'events.k8s.io': { events },
  'flowcontrol.apiserver.k8s.io': {
    flowschemas: policies.flowSchemas,
    prioritylevelconfigurations: policies.priorityLevelConfigurations,
  },
  'networking.k8s.io': {
    ingressclasses: network.ingressClasses,
    ingresses: network.ingresses,
    networkpolicies: network.networkPolicies,
    ipaddresses: network.ipAddresses,
    servicecidrs: network.serviceCidrs,
  },
  'node.k8s.io': { runtimeclasses: policies.runtimeClasses },
  policy: { poddisruptionbudgets: policies.podDisruptionBudgets },
  'rbac.authorization.k8s.io': {
    clusterrolebindings: access.roleBindings,
    rolebindings: access.roleBindings,
  },
  'resource.k8s.io': devicePrinters,
  'scheduling.k8s.io': { priorityclasses: policies.priorityClasses },
  'storage.k8s.io': {
    csidrivers: volumes.csiDrivers,
    csinodes: volumes.csiNodes,
    storageclasses: volumes.storageClasses,
    volumeattachments: volumes.volumeAttachments,
    volumeattributesclasses: volumes.volumeAttributesClasses,
  },
};

/**
 * Resources without a printer of their own (roles, limit ranges, definitions of custom resources and others)
 * show the name and the time of creation.
 */
export function printerOf({ group, resource }: Pick<Resource, 'group' | 'resource'>): Printer {
  const printers = Object.hasOwn(byGroup, group) ? byGroup[group]! : {};
  return Object.hasOwn(printers, resource) ? printers[resource]! : defaultPrinter;
}
