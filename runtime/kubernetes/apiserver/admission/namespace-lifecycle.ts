/**
 * Refuses creations and updates in a namespace that does not exist. Also refuses creations in a namespace
 * that is being deleted. Protects some namespaces from deletion.
 * (k8s.io/apiserver/pkg/admission/plugin/namespace/lifecycle)
 */
import { stringAt } from '../../api/objects/read-path.ts';
import type { ApiError } from '../../api/status.ts';
import { type Asked, isOf, type Plugin, refuse, refuseWithCause } from './plugin.ts';
import type { Reads } from './reads.ts';
import { existingNamespace } from './reads.ts';

const protectedNamespaces: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public']);

/** DELETE is left out: deleting is how a terminating namespace is emptied. */
const checkedOperations: ReadonlySet<string> = new Set(['CREATE', 'UPDATE']);

export function namespaceLifecycle(reads: Reads): Plugin {
  return {
    mutate: async (asked) => {
      const { operation, resource, subresource, namespace, name, object } = asked;
      const isNamespace = resource.group === '' && resource.resource === 'namespaces';
      if (isNamespace && operation === 'DELETE' && subresource === '' && protectedNamespaces.has(name)) {
        throw refuse(asked, 'this namespace may not be deleted');
      }
      if (isNamespace || namespace === '' || !checkedOperations.has(operation) || isReview(asked))
        return object;
      const found = await existingNamespace(reads, namespace);
      if (operation === 'CREATE' && stringAt(found, 'status', 'phase') === 'Terminating') {
        throw terminating(asked);
      }
      return object;
    },
  };
}

function isReview(asked: Asked): boolean {
  return isOf(asked, 'localsubjectaccessreviews.authorization.k8s.io');
}

function terminating(asked: Asked): ApiError {
  const { namespace } = asked;
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`;
  const cause = {
    reason: 'NamespaceTerminating',
    message: `namespace ${namespace} is being terminated`,
    field: 'metadata.namespace',
  };
  return refuseWithCause(asked, why, cause);
}
