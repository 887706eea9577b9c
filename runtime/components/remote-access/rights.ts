/** The rights of the addon `remote-access` in the Kubernetes API. */
import { rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import type { AddonRights } from '../component.ts';
import { keyRef } from './site-key.ts';

export function rights(): AddonRights {
  return {
    everywhere: [rule('get', '-', 'nodes'), rule('create', '-', 'nodes/proxy')],
    kubeSystem: [rule('get create delete', '-', 'secrets', keyRef.name)],
  };
}
