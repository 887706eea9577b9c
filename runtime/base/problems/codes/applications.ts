/** The codes for problems of applications, and of the way to them. */
import type { Entries } from '../entry.ts';

export const applicationCodes = {
  ApplicationDown: {
    kind: 'ApplicationDown',
    severity: 'critical',
    isHealth: true,
    delaySeconds: 120,
    help: 'No pod of a workload is ready. The message has the cause; see [applications](#applications).',
  },
  ApplicationDegraded: {
    kind: 'ApplicationDegraded',
    isHealth: true,
    followsOffline: true,
    delaySeconds: 120,
    help: 'Only some pods of a workload are ready. The message has the cause.',
  },
  ApplicationStopped: {
    severity: 'info',
    command: 'trivet ps',
    help: 'Somebody has [stopped the service](services.md#stop-start-and-restart). Start it with `trivet start`.',
  },
  RolloutStuck: {
    kind: 'ApplicationDegraded',
    isHealth: true,
    followsOffline: true,
    delaySeconds: 600,
    help: 'Old pods still serve, because the new ones do not become ready. Correct the cause, or return to the previous template.',
  },
  JobFailed: {
    kind: 'ApplicationDegraded',
    isHealth: true,
    help: 'A Job of the manifests has failed, or the pod of a Job or CronJob cannot run. Read its log, and release a correction.',
  },
  CronJobFailed: {
    kind: 'CronJobFailed',
    help: 'The last run of a CronJob has failed. Read the log of its Job.',
  },
  RouteBroken: {
    severity: 'critical',
    isHealth: true,
    delaySeconds: 30,
    help: 'An Ingress, HTTPRoute or Gateway names a missing Service, has an unsupported field, or conflicts with another. Correct it.',
  },
  RouteUnavailable: {
    severity: 'critical',
    isHealth: true,
    delaySeconds: 120,
    help: 'A route answers 503, because its Service has no ready pod. Compare the selector with the labels of the pods.',
  },
  RouteCertificateWrong: {
    delaySeconds: 120,
    help: 'Clients get a certificate that does not fit. Correct the [TLS Secret](certificates.md).',
  },
  PolicyOmitsIngress: {
    help: 'A NetworkPolicy admits another ingress controller. [Admit this one](network-policies.md#dns-and-the-ingress) too.',
  },
  ServiceWithoutAddress: {
    isHealth: true,
    help: 'A Service of type LoadBalancer has no address, or not the requested one. Free one, or extend the range.',
  },
  ServiceAddressDiffers: {
    help: 'A Service works, but lacks an address from its annotation for kube-vip or MetalLB. Correct the annotation.',
  },
  ServiceAddressTaken: {
    help: 'A Service names a port of an address that [another one owns](applications.md#one-owner-for-each-address). Change the address or the port.',
  },
  HostPortTaken: {
    help: 'A Service of another namespace [owns the host port](applications.md#one-owner-for-each-address) of a pod. Change one of the ports.',
  },
  ServiceLeftToRival: {
    help: 'Another load balancer is installed, but has given the Service no address. Set its `loadBalancerClass`.',
  },
  AddressWithoutHolder: {
    severity: 'critical',
    isHealth: true,
    delaySeconds: 60,
    command: 'trivet addons',
    help: "No node holds a virtual IP. The address must be in the nodes' network, and a node must be able to serve it.",
  },
  VolumeUnavailable: {
    severity: 'critical',
    command: 'trivet volumes',
    help: 'No current copy of a [replicated volume](replicated-volumes.md) is online. Switch its machine on.',
  },
  VolumeDegraded: {
    followsOffline: true,
    command: 'trivet volumes',
    help: 'A replicated volume has one usable copy. Keep that machine running, and provide a second one with free space.',
  },
  VolumeNotReplicated: {
    command: 'trivet volumes',
    help: 'A new PVC has only one copy, because the machines lacked room. [Make room, and move it](replicated-volumes.md#which-pvcs-are-replicated).',
  },
  VolumeCopiesDiffer: {
    command: 'trivet volumes',
    help: 'A disk has changed data of a replicated volume. [Choose the right copy](replicated-volumes.md#damaged-copies).',
  },
  VolumeCannotGrow: {
    command: 'trivet volumes',
    help: 'A machine with a copy lacks the space for the requested size. Free space there.',
  },
  VolumeFault: {
    command: 'trivet volumes',
    help: 'A step for a replicated volume fails on one node, and is repeated. If it lasts, restart that machine.',
  },
  VolumeHeld: {
    severity: 'critical',
    followsOffline: true,
    delaySeconds: 120,
    help: 'A lost machine may still write to a CSI volume. Bring it back, or switch it off and add the taint that the message names.',
  },
  AttachmentStuck: {
    followsOffline: true,
    delaySeconds: 180,
    help: "A CSI driver does not attach or detach a volume. Read the error in the VolumeAttachment, and check the driver's pods.",
  },
  VolumeNotProvisioned: {
    followsOffline: true,
    delaySeconds: 300,
    help: "A provisioner has made no volume for a PVC. Read the PVC's events, and check the driver's pods.",
  },
  UnclaimedData: {
    command: 'trivet volumes',
    help: 'A node has data that no PVC uses. [Bring it back or erase it](volumes.md#the-trash).',
  },
  DataOutsideVolumes: {
    severity: 'info',
    help: 'A Compose service writes files that its next version will not find. [Mount a volume](compose.md#volumes) if they must last.',
  },
  VolumesReleased: {
    severity: 'info',
    command: 'trivet volumes',
    help: 'A revert, a rollback or a deleted PVC has left data on the disks. [Bring it back or erase it](volumes.md#the-trash).',
  },
  RestoreIncomplete: {
    followsOffline: true,
    help: 'A restore, move or copy of PVCs or images has not finished. The message says what it waits for.',
  },
} as const satisfies Entries;
