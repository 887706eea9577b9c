/** The resources of the group `resource.k8s.io`, for dynamic resource allocation. */
import { groupVersion, status } from '../resource.ts';

export const deviceResources = groupVersion('resource.k8s.io', 'v1', [
  ['deviceclasses', 'DeviceClass', { clusterScoped: true }],
  ['resourceclaims', 'ResourceClaim', { subresources: [status] }],
  ['resourceclaimtemplates', 'ResourceClaimTemplate'],
  ['resourceslices', 'ResourceSlice', { clusterScoped: true }],
]);
