/** The namespaces that every cluster has. (pkg/controlplane/controller/systemnamespaces) Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';

/** In the order of creation. `kube-system` is first, because the controllers' lease is in it. */
export const systemNamespaces: readonly ApiObject[] = [
  'kube-system',
  'default',
  'kube-public',
  'kube-node-lease',
].map((name) => ({ kind: 'Namespace', apiVersion: 'v1', metadata: { name } }));
