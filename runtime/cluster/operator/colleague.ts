/**
 * The certificates and bindings of colleagues, who have limited access to the Kubernetes API. Each
 * certificate has a unique user name, so granting the same colleague access again does not reactivate an old
 * certificate. The record of the team (`config/team.ts`) says which certificate is valid.
 */

import * as z from 'zod';
import type { AdminParams } from '../../admin/methods.ts';
import { timeOf } from '../../base/clock.ts';
import { generateKeyPairSync, randomBytes } from '../../base/host/random.ts';
import { dateNow } from '../../base/host/time.ts';
import { colleagueGroup, colleagueOfUser, type TeamRecord } from '../../config/team.ts';
import { AccessError, type ApiAccess, ask, readFromApi, requireSuccess } from './api-request.ts';

/** Valid names for colleagues. Such a name becomes part of object names and user names. */
export const colleagueName = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/;

const apiGroup = 'rbac.authorization.k8s.io';
export const rbacPath = `/apis/${apiGroup}/v1`;
const bindingPrefix = 'trivet:user:';
const expiryAnnotation = 'trivet/expires';
const signedSchema = z.object({ certificate: z.string().includes('BEGIN CERTIFICATE') });

export interface ColleagueGrant {
  readonly name: string;
  /** A ClusterRole. */
  readonly role: string;
  /** Empty for the whole cluster. */
  readonly namespaces: readonly string[];
  readonly validSeconds: number;
}

/** A RoleBinding or ClusterRoleBinding. */
export interface Binding {
  /** The colleague for whom `bindColleague` has made the binding; otherwise null. */
  readonly colleague: string | null;
  readonly subjects: readonly { readonly kind: string; readonly name: string; readonly namespace?: string }[];
  readonly role: string;
  /** Null for the whole cluster. */
  readonly namespace: string | null;
  /** Null if the binding does not name its end. */
  readonly expiresAt: string | null;
}

/** Throws `AccessError` if the role or a namespace does not exist. */
export async function checkGrant(api: ApiAccess, { role, namespaces }: ColleagueGrant): Promise<void> {
  const require = async (path: string, name: string, problem: string): Promise<void> => {
    const found = await ask(api, 'GET', `${path}/${encodeURIComponent(name)}`);
    if (found.status === 404 || name === '') throw new AccessError(`The cluster has no ${problem}.`);
    requireSuccess(found);
  };
  await require(`${rbacPath}/clusterroles`, role, `ClusterRole "${role}": use view, edit, admin or cluster-admin`);
  for (const name of namespaces)
    await require('/api/v1/namespaces', name, `namespace "${name}": create it first, with kubectl`);
}

/** @param sign asks the cluster for a certificate */
export async function certifyColleague(
  { name, validSeconds }: ColleagueGrant,
  sign: (params: AdminParams<'certificate'>) => Promise<unknown>,
): Promise<{ readonly user: string; readonly privateKey: string; readonly certificate: string }> {
  const { createClientRequest } = await import('../certificates/certificates.ts');
  const privateKey = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    .privateKey.export({ format: 'pem', type: 'pkcs8' })
    .toString();
  const user = `${name}:${randomBytes(4).toString('hex')}`;
  const request = await createClientRequest(privateKey, user);
  const { certificate } = signedSchema.parse(await sign({ request, usages: ['client auth'], validSeconds }));
  return { user, privateKey, certificate };
}

/** Replaces the bindings of a colleague. Returns when the access expires. */
export async function bindColleague(api: ApiAccess, grant: ColleagueGrant, user: string): Promise<string> {
  await unbindColleague(api, grant.name);
  const annotations = { [expiryAnnotation]: timeOf(dateNow() + grant.validSeconds * 1000) };
  for (const namespace of grant.namespaces.length === 0 ? [null] : new Set(grant.namespaces)) {
    const binding = {
      apiVersion: `${apiGroup}/v1`,
      kind: namespace === null ? 'ClusterRoleBinding' : 'RoleBinding',
      metadata: { name: bindingPrefix + grant.name, annotations },
      roleRef: { apiGroup, kind: 'ClusterRole', name: grant.role },
      subjects: [{ apiGroup, kind: 'User', name: user }],
    };
    requireSuccess(await ask(api, 'POST', bindingsPath(namespace), binding));
  }
  return annotations[expiryAnnotation];
}

/** Deletes the bindings that `bindColleague` has made. */
export async function unbindColleague(api: ApiAccess, name: string): Promise<void> {
  const own = (await listBindings(api)).filter(({ colleague }) => colleague === name);
  for (const { namespace } of own) {
    const answer = await ask(api, 'DELETE', `${bindingsPath(namespace)}/${bindingPrefix}${name}`);
    if (answer.status !== 404) requireSuccess(answer);
  }
}

interface BindingList {
  readonly items: readonly {
    readonly metadata: { name: string; namespace?: string; annotations?: Record<string, string> };
    readonly subjects?: Binding['subjects'];
    readonly roleRef: { readonly name: string };
  }[];
}

export async function listBindings(api: ApiAccess): Promise<readonly Binding[]> {
  const lists = ['clusterrolebindings', 'rolebindings'].map((name) =>
    readFromApi(api, `${rbacPath}/${name}`),
  );
  return ((await Promise.all(lists)) as BindingList[])
    .flatMap(({ items }) => items)
    .map(({ metadata, roleRef, subjects }) => ({
      colleague: metadata.name.startsWith(bindingPrefix) ? metadata.name.slice(bindingPrefix.length) : null,
      subjects: subjects ?? [],
      role: roleRef.name,
      namespace: metadata.namespace ?? null,
      expiresAt: metadata.annotations?.[expiryAnnotation] ?? null,
    }));
}

/**
 * Returns the colleagues who were not revoked, each with all bindings of their user or group. Colleagues who
 * are not in the record are known only by their bindings.
 */
export function colleaguesOf(recorded: TeamRecord['colleagues'], all: readonly Binding[]) {
  const nameOf = ({ kind, name }: Binding['subjects'][number]): string | undefined => {
    if (kind === 'Group') return recorded.find((one) => one.user && colleagueGroup(one.name) === name)?.name;
    const colleague = kind === 'User' ? colleagueOfUser(name) : undefined;
    return recorded.some((one) => one.name === colleague && one.user !== name) ? undefined : colleague;
  };
  const isRevoked = (name: string) => recorded.some((one) => one.name === name && one.user === null);
  const namesIn = all.map(({ colleague, subjects }) =>
    [colleague, ...subjects.map(nameOf)].flatMap((name) => (name && !isRevoked(name) ? name : [])),
  );
  const names = new Set([...recorded.flatMap(({ name, user }) => (user ? name : [])), ...namesIn.flat()]);
  return [...names].map((name) => {
    const bindings = all.filter((_, index) => namesIn[index]!.includes(name));
    const row = recorded.find((one) => one.name === name);
    const expiresAt = row?.expiresAt ?? bindings.find(({ colleague }) => colleague === name)?.expiresAt;
    return { name, expiresAt, issuedBy: row?.issuedBy, bindings };
  });
}

function bindingsPath(namespace: string | null): string {
  return `${rbacPath}/${namespace === null ? 'clusterrolebindings' : `namespaces/${namespace}/rolebindings`}`;
}
