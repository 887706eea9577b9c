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

/** Returns an authenticated user with these further groups. */
export function userNamed(name: string, ...more: readonly string[]): UserInfo {
  return { name, uid: '', extra: {}, groups: [...more, groups.authenticated] };
}

/** This user bypasses the access rules, which do not exist yet in a new cluster. */
export const masterUser = userNamed('system:apiserver', groups.masters);
/** The user of the shared informers. It may read everything. */
const managerUser = userNamed('system:kube-controller-manager');

function accountUser(name: string): UserInfo {
  const ofNamespace = `${groups.serviceAccounts}:kube-system`;
  return userNamed(`system:serviceaccount:kube-system:${name}`, groups.serviceAccounts, ofNamespace);
}
