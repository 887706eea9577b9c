/**
 * The resources of the group `apiregistration.k8s.io`: APIServices, one for each group-version. They are
 * stored under the name of their group, like custom resources.
 */
import { groupVersion, status } from '../resource.ts';

export const apiRegistration = groupVersion('apiregistration.k8s.io', 'v1', [
  [
    'apiservices',
    'APIService',
    {
      clusterScoped: true,
      categories: ['api-extensions'],
      storedAt: 'apiregistration.k8s.io/apiservices',
      subresources: [status],
    },
  ],
]);
