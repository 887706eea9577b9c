/** The rights of the addon `load-balancer` in the Kubernetes API. */

import { events, read, rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import type { AddonRights } from '../component.ts';

export function rights(): AddonRights {
  return {
    everywhere: [
      rule(read, '-', 'services nodes pods'),
      rule('update', '-', 'services/status'),
      rule(read, 'discovery.k8s.io', 'endpointslices'),
      rule(read, 'apiextensions.k8s.io', 'customresourcedefinitions'),
      events,
    ],
  };
}
