/** The clients with which the node agent uses the API, each with the rights of its job. */
import { groups, type UserInfo } from '../api/user.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { type ApiClient, apiClient } from '../client/api-client.ts';
import { masterUser } from '../client/open-context.ts';
import type { Quorum } from './local-copy/quorum.ts';

export interface NodeClients {
  /** The node's own user. It may read only the objects that its pods name. */
  readonly api: ApiClient;
  /** Reads all Nodes, Services and EndpointSlices. */
  readonly reader: ApiClient;
  /** Reads and updates PersistentVolumes, also deleted ones. */
  readonly volumes: ApiClient;
  /** Reads the logins of registries, the owners of pods, and the objects of addons and network policies. */
  readonly master: ApiClient;
}

export function nodeClients(
  server: Pick<ApiServer, 'handleAs'>,
  nodeName: string,
  quorum: Quorum,
): NodeClients {
  const as = (user: UserInfo, userAgent = 'kubelet') => quorum.guard(apiClient({ server, user, userAgent }));
  const ofAccount = [groups.serviceAccounts, `${groups.serviceAccounts}:kube-system`];
  return {
    api: as(userOf(`system:node:${nodeName}`, [groups.nodes])),
    reader: as(userOf('system:kube-proxy', []), 'kube-proxy'),
    volumes: as(userOf('system:serviceaccount:kube-system:persistent-volume-binder', ofAccount)),
    master: as(masterUser),
  };
}

function userOf(name: string, own: readonly string[]): UserInfo {
  return { name, uid: '', groups: [...own, groups.authenticated], extra: {} };
}
