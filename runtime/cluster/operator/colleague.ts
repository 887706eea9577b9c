/**
 * Grants colleagues limited access to the Kubernetes API, and revokes that access. A certificate cannot be
 * revoked, so it gives no rights by itself. The rights come from a ClusterRoleBinding that names the
 * certificate's user. Each certificate has a unique user name, so granting the same colleague access again
 * does not reactivate an old certificate.
 */

import { generateKeyPairSync, randomBytes } from 'node:crypto';
import * as z from 'zod';
import type { AdminParams } from '../../admin/methods.ts';
import { AccessError, type ApiAccess, ask, requireSuccess } from './api-request.ts';

/** Valid names for colleagues. Such a name becomes part of object names and user names. */
export const colleagueName = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/;

const validSeconds = 365 * 24 * 3600;
const bindingsPath = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings';
const rolesPath = '/apis/rbac.authorization.k8s.io/v1/clusterroles';
const signedSchema = z.object({ certificate: z.string().includes('BEGIN CERTIFICATE') });

/**
 * @param sign asks the cluster for a certificate (`certificate`)
 * @returns the data for the colleague's kubeconfig
 */
export async function grantAccess(
  api: ApiAccess,
  { user, role }: { readonly user: string; readonly role: string },
  sign: (params: AdminParams<'certificate'>) => Promise<unknown>,
): Promise<ApiAccess & { readonly operator: string }> {
  const found = await ask(api, 'GET', `${rolesPath}/${encodeURIComponent(role)}`);
  if (found.status === 404)
    throw new AccessError(
      `The cluster has no ClusterRole "${role}": use view, edit, admin or cluster-admin.`,
    );
  requireSuccess(found);
  const { createClientRequest } = await import('../certificates/certificates.ts');
  const privateKey = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    .privateKey.export({ format: 'pem', type: 'pkcs8' })
    .toString();
  const name = `${user}:${randomBytes(4).toString('hex')}`;
  const request = await createClientRequest(privateKey, name);
  const { certificate } = signedSchema.parse(await sign({ request, usages: ['client auth'], validSeconds }));
  await revokeAccess(api, user);
  const binding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: bindingOf(user) },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name }],
  };
  requireSuccess(await ask(api, 'POST', bindingsPath, binding));
  return { ...api, privateKey, certificate, operator: user };
}

/** Takes away all rights of a colleague. Succeeds even if the colleague has none. */
export async function revokeAccess(api: ApiAccess, user: string): Promise<void> {
  const answer = await ask(api, 'DELETE', `${bindingsPath}/${encodeURIComponent(bindingOf(user))}`);
  if (answer.status !== 404) requireSuccess(answer);
}

function bindingOf(user: string): string {
  return `trivet:user:${user}`;
}
