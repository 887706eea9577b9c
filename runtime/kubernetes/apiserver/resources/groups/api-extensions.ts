/**
 * The resources of the group `apiextensions.k8s.io`: definitions of custom resources. They are stored under
 * the name of their group, like custom resources.
 */
import { groupVersion, status } from '../resource.ts';

export const apiExtensions = groupVersion('apiextensions.k8s.io', 'v1', [
  [
    'customresourcedefinitions',
    'CustomResourceDefinition',
    {
      clusterScoped: true,
      shortNames: ['crd', 'crds'],
      categories: ['api-extensions'],
      storedAt: 'apiextensions.k8s.io/customresourcedefinitions',
      subresources: [status],
    },
  ],
]);
