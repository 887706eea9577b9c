/** The resources of the group `resource.k8s.io`, for dynamic resource allocation. */
import { groupVersion, status } from '../resource.ts';

export const deviceResources = groupVersion('resource.k8s.io', 'v1', [
  ['deviceclasses', 'DeviceClass', { since: 34, clusterScoped: true }],
  ['resourceclaims', 'ResourceClaim', { since: 34, subresources: [status] }],
  ['resourceclaimtemplates', 'ResourceClaimTemplate', { since: 34 }],
  ['resourceslices', 'ResourceSlice', { since: 34, clusterScoped: true }],
]);
