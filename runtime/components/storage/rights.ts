/** The rights of the addon `storage` in the Kubernetes API. */

import { events, read, rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import type { AddonRights } from '../component.ts';

export function rights(): AddonRights {
  return {
    everywhere: [
      rule(`${read} create update patch delete`, '-', 'persistentvolumes'),
      rule(`${read} update patch`, '-', 'persistentvolumeclaims persistentvolumeclaims/status nodes'),
      rule(`${read} delete`, '-', 'pods'),
      rule(read, 'storage.k8s.io', 'storageclasses'),
      rule('create delete', 'storage.k8s.io', 'storageclasses', 'replicated'),
      // Calls to the other copy's node.
      rule('create', '-', 'nodes/proxy'),
      events,
    ],
    kubeSystem: [
      rule('get create', '-', 'secrets', 'trivet-storage'),
      rule('get create update', '-', 'configmaps', 'trivet-deleted-volumes'),
    ],
  };
}
