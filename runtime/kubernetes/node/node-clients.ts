/** The clients with which the node agent uses the API, each with the rights of its job. */
import { groups, type UserInfo } from '../api/user.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { apiClient } from '../client/api-client.ts';
import { masterUser } from '../client/open-context.ts';
import type { Quorum } from './local-copy/quorum.ts';

export type NodeClients = ReturnType<typeof nodeClients>;

export function nodeClients(server: Pick<ApiServer, 'handleAs'>, nodeName: string, quorum: Quorum) {
  const as = (user: UserInfo, userAgent = 'kubelet') => quorum.guard(apiClient({ server, user, userAgent }));
  const ofAccount = [groups.serviceAccounts, `${groups.serviceAccounts}:kube-system`];
  return {
    /** The node's own user. It may read only the objects that its pods name. */
    api: as(userOf(`system:node:${nodeName}`, [groups.nodes])),
    /** Reads all Nodes, Services and EndpointSlices. */
    reader: as(userOf('system:kube-proxy', []), 'kube-proxy'),
    /** Reads and updates PersistentVolumes, also deleted ones. */
    volumes: as(userOf('system:serviceaccount:kube-system:persistent-volume-binder', ofAccount)),
    /** Reads the logins of registries, the owners of pods, and the objects of addons and network policies. */
    master: as(masterUser),
  };
}

function userOf(name: string, own: readonly string[]): UserInfo {
  return { name, uid: '', groups: [...own, groups.authenticated], extra: {} };
}
