/**
 * etcd's Cluster and Auth services. Membership and permissions cannot be changed through this API: the
 * members are listed, and every request for a change is refused with an explanation.
 */
import type { StoreMember } from '../store.ts';
import type { HeaderSource } from './header.ts';
import { codec } from './messages.ts';
import { fromHexId } from './numbers.ts';
import { type UnaryMethod, unary } from './rpc-methods.ts';
import { GrpcError, grpcCode } from './status.ts';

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

export function clusterServices(
  headers: HeaderSource,
  clientUrls: ClientUrls,
): readonly (readonly [string, UnaryMethod])[] {
  return [
    [
      'Cluster/MemberList',
      unary(codec('MemberListRequest'), codec('MemberListResponse'), async () => {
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
    ],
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
function authAsWithoutUsers(headers: HeaderSource): readonly (readonly [string, UnaryMethod])[] {
  const failing = (text: string) =>
    unary(codec('EmptyRequest'), codec('EmptyRequest'), async () => {
      throw new GrpcError(grpcCode.failedPrecondition, text);
    });
  const empty = codec('EmptyRequest');
  return [
    ['Auth/Authenticate', failing('etcdserver: authentication is not enabled')],
    ['Auth/UserGet', failing('etcdserver: user name not found')],
    ['Auth/RoleGet', failing('etcdserver: role name not found')],
    [
      'Auth/AuthStatus',
      unary(empty, codec('AuthStatusResponse'), async () => ({
        header: await headers.newest(),
        authRevision: 1,
      })),
    ],
    [
      'Auth/AuthDisable',
      unary(empty, codec('HeaderResponse'), async () => ({ header: await headers.newest() })),
    ],
    [
      'Auth/UserList',
      unary(empty, codec('UserListResponse'), async () => ({ header: await headers.newest() })),
    ],
    [
      'Auth/RoleList',
      unary(empty, codec('RoleListResponse'), async () => ({ header: await headers.newest() })),
    ],
  ];
}

export function refused(path: string, why: string): readonly [string, UnaryMethod] {
  const refuse = async (): Promise<never> => {
    throw new GrpcError(grpcCode.unimplemented, `etcdserver: ${why}`);
  };
  return [path, unary(codec('EmptyRequest'), codec('EmptyRequest'), refuse)];
}
