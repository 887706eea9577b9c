/**
 * etcd's Cluster and Auth services. Membership and permissions cannot be changed through this API: the
 * members are listed, and every request for a change is refused with an explanation.
 */
import type { StoreMember } from '../store.ts';
import type { HeaderSource } from './header.ts';
import { fromHexId } from './numbers.ts';
import { type NamedMethod, type Service, unary } from './rpc-methods.ts';
import { type GrpcCode, GrpcError, grpcCode } from './status.ts';

const memberChanges = ['MemberAdd', 'MemberRemove', 'MemberUpdate', 'MemberPromote'];
const authChanges = [
  'AuthEnable',
  'UserAdd',
  'UserDelete',
  'UserChangePassword',
  'UserGrantRole',
  'UserRevokeRole',
  'RoleAdd',
  'RoleDelete',
  'RoleGrantPermission',
  'RoleRevokePermission',
];

/**
 * The URLs at which clients reach a member.
 * @param isSelf true for the member that answers the request
 */
export type ClientUrls = (member: StoreMember, isSelf: boolean) => readonly string[];

export function clusterServices(headers: HeaderSource, clientUrls: ClientUrls): Service {
  return [
    unary('Cluster/MemberList', 'MemberListRequest', 'MemberListResponse', async () => {
      const status = await headers.refresh();
      return {
        header: headers.header(status.revision),
        members: status.members.map((member) => ({
          id: fromHexId(member.id),
          name: member.name,
          peerUrls: [`https://${member.address}`],
          clientUrls: clientUrls(member, member.id === status.memberId),
          isLearner: member.learner,
        })),
      };
    }),
    ...memberChanges.map((name) =>
      refused(
        `Cluster/${name}`,
        'members are added and removed automatically; see `trivet status` and `trivet remove-node`',
      ),
    ),
    ...authAsWithoutUsers(headers),
    ...authChanges.map((name) =>
      refused(
        `Auth/${name}`,
        'there are no users here: every client that may open the socket, or has a certificate, has full access',
      ),
    ),
  ];
}

/**
 * Gives the same answers as an etcd without users. These answers tell a client with a name and a password
 * that no login is needed.
 */
function authAsWithoutUsers(headers: HeaderSource): Service {
  const failing = (name: string, why: string) => refused(name, why, grpcCode.failedPrecondition);
  const onlyHeader = async () => ({ header: await headers.newest() });
  return [
    failing('Auth/Authenticate', 'authentication is not enabled'),
    failing('Auth/UserGet', 'user name not found'),
    failing('Auth/RoleGet', 'role name not found'),
    unary('Auth/AuthStatus', 'EmptyRequest', 'AuthStatusResponse', async () => ({
      header: await headers.newest(),
      authRevision: 1,
    })),
    unary('Auth/AuthDisable', 'EmptyRequest', 'HeaderResponse', onlyHeader),
    unary('Auth/UserList', 'EmptyRequest', 'UserListResponse', onlyHeader),
    unary('Auth/RoleList', 'EmptyRequest', 'RoleListResponse', onlyHeader),
  ];
}

export function refused(name: string, why: string, code: GrpcCode = grpcCode.unimplemented): NamedMethod {
  return unary(name, 'EmptyRequest', 'EmptyRequest', async () => {
    throw new GrpcError(code, `etcdserver: ${why}`);
  });
}
