/** Opens the clients and informers that controllers share, and defines the users of these clients. */
import { groups, type UserInfo } from '../api/user.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import { type ApiClient, apiClient } from './api-client.ts';
import type { ControllerContext } from './controller-context.ts';
import { openInformers } from './machinery/informers.ts';

export interface ClientOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  /** The user agent of all clients. The part before the first slash is the field manager. */
  readonly userAgent?: string;
}

type ContextOptions = ClientOptions &
  Pick<ControllerContext, 'clock' | 'random' | 'log' | 'meterOf' | 'signal'>;

export function openContext(options: ContextOptions): ControllerContext {
  const { clock, random, log, meterOf, signal } = options;
  const manager = clientAs(options, managerUser);
  const informers = openInformers({ client: manager, clock, random, log, signal });
  const clientOf = (name: string): ApiClient => clientAs(options, accountUser(name));
  return { clientOf, manager, informers, clock, random, log, meterOf, signal };
}

export function clientAs(
  { server, userAgent = 'kube-controller-manager' }: ClientOptions,
  user: UserInfo,
): ApiClient {
  return apiClient({ server, user, userAgent });
}

/** This user bypasses the access rules, which do not exist yet in a new cluster. */
export const masterUser: UserInfo = {
  name: 'system:apiserver',
  uid: '',
  extra: {},
  groups: [groups.masters, groups.authenticated],
};
/** The user of the shared informers. It may read everything. */
const managerUser: UserInfo = {
  name: 'system:kube-controller-manager',
  uid: '',
  extra: {},
  groups: [groups.authenticated],
};

function accountUser(name: string): UserInfo {
  return {
    name: `system:serviceaccount:kube-system:${name}`,
    uid: '',
    extra: {},
    groups: [groups.serviceAccounts, `${groups.serviceAccounts}:kube-system`, groups.authenticated],
  };
}
