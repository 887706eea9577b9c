/**
 * The rules that Kubernetes has added to the default ClusterRoles from 1.33 to 1.36. Controllers that Trivet
 * does not run get no role. Pure data.
 */
import type { PolicyRule } from '../policy-rule.ts';
import { events, paths, read, readUpdate, rule, write } from './role.ts';

const [devices, networking, storage] = ['resource.k8s.io', 'networking.k8s.io', 'storage.k8s.io'];

/** By the name of the role. */
export const laterRules: Readonly<Record<string, readonly PolicyRule[]>> = {
  'system:aggregate-to-view': [
    rule(read, 'events.k8s.io', 'events'),
    rule(read, devices, 'resourceclaims resourceclaims/status resourceclaimtemplates'),
  ],
  'system:aggregate-to-edit': [
    rule(write, 'events.k8s.io', 'events'),
    rule(write, devices, 'resourceclaims resourceclaimtemplates'),
  ],
  'system:monitoring': [paths('get', '/flagz /statusz'), rule('get', '-', 'nodes/metrics')],
  'system:kubelet-api-admin': [rule('*', '-', 'nodes/configz nodes/healthz nodes/pods')],
  'system:node': [
    events,
    rule('get', '-', 'serviceaccounts'),
    rule('get', devices, 'resourceclaims'),
    rule('deletecollection', devices, 'resourceslices'),
  ],
  'system:node-proxier': [rule('list watch', networking, 'servicecidrs')],
  'system:kube-scheduler': [
    rule(read, devices, 'deviceclasses resourceslices'),
    rule(`${readUpdate} create delete`, devices, 'resourceclaims'),
    rule(readUpdate, devices, 'resourceclaims/status'),
    rule('patch update', devices, 'resourceclaims/binding'),
    rule('update', '-', 'pods/finalizers'),
  ],
};

/** By the name of the controller. */
export const laterControllers: Readonly<Record<string, readonly PolicyRule[]>> = {
  'service-cidrs-controller': [
    rule(readUpdate, networking, 'servicecidrs'),
    rule('patch update', networking, 'servicecidrs/finalizers servicecidrs/status'),
    rule(read, networking, 'ipaddresses'),
    events,
  ],
  'volumeattributesclass-protection-controller': [
    rule('get list update watch', storage, 'volumeattributesclasses'),
    rule(read, '-', 'persistentvolumeclaims persistentvolumes'),
    events,
  ],
};
