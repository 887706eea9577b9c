/** The objects and callers that both servers have before the comparison. */
import { makeBinding, makeRole } from '../../kubernetes/apiserver/authorization/testing/objects.ts';
import { builtInGroupVersions } from '../../kubernetes/apiserver/resources/built-in.ts';
import { allVerbs, groupVersion, type Resource } from '../../kubernetes/apiserver/resources/resource.ts';
import type { Request, Send } from '../../testing/api-sender.ts';
import { until } from '../../testing/until.ts';
import { type Json, realName, sampleOf, yaml } from './samples.ts';

/** The minor version of the kube-apiserver that is the judge. Later resources are not compared. */
export const judgedMinor = 34;
const laterResources = ['mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];

export function comparedResources(): readonly Resource[] {
  const subresources = [{ name: 'status', kind: null, verbs: allVerbs }];
  const custom = ['mine', 'theirs'].map((name) =>
    groupVersion(`${name}.test`, 'v1', [
      ['things', 'Thing', { clusterScoped: name === 'theirs', subresources }],
    ]),
  );
  return [...builtInGroupVersions(), ...custom]
    .flatMap(({ resources }) => resources)
    .filter(({ resource }) => !laterResources.includes(resource));
}

export function baseOf({ group, version }: Resource): string {
  return group === '' ? '/api/v1' : `/apis/${group}/${version}`;
}

const ownNames = ['', 'APIService', 'CustomResourceDefinition', 'IPAddress'].map((kind) =>
  realName(kind, 'mine'),
);

/**
 * Service accounts: the namespace of the binding ('' for all), and the rules in the notation of `makeRole`.
 */
const accounts = {
  owner: ['team', '* * *'],
  named: ['', `get,list,watch,create,update,patch,delete,deletecollection * * ${ownNames}`],
  patcher: ['', 'update,patch * *'],
  watcher: ['team', 'watch * *'],
  creator: ['team', 'create * *', 'list - secrets mine'],
  plain: ['team'],
  installer: [
    '',
    'create,update,patch rbac.authorization.k8s.io,admissionregistration.k8s.io,certificates.k8s.io *',
    'get - configmaps',
    'bind rbac.authorization.k8s.io clusterroles role-watcher',
    'approve certificates.k8s.io signers example.test/mine',
    'impersonate - users,groups jane,staff',
  ],
} as const;

export type Caller = keyof typeof accounts | 'node' | 'anonymous';
export type Callers = Readonly<Record<Caller, (request: Request) => ReturnType<Send>>>;

export async function createWorld(send: Send): Promise<Callers> {
  const resources = comparedResources();
  const create = (object: Json, namespace = '') => createObject(send, object, namespace);
  for (const name of ['team', 'other', 'kube-node-lease', 'baseline', 'restricted']) {
    const labels =
      name === 'baseline' || name === 'restricted' ? { 'pod-security.kubernetes.io/enforce': name } : {};
    await create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });
    await create(sampleOf({ group: '', version: 'v1', kind: 'ServiceAccount' }, 'mine', name), name);
  }
  for (const resource of resources.filter(({ storage }) => storage !== null))
    for (const namespace of resource.namespaced ? ['team', 'other'] : [''])
      for (const name of ['mine', 'theirs'] as const)
        await create(sampleOf(resource, name, namespace), namespace);
  const asNode = { 'impersonate-user': 'system:node:mine', 'impersonate-group': 'system:nodes' };
  const callers: Record<string, Callers[Caller]> = {
    anonymous: (request) => send(request, ''),
    node: (request) => send({ ...request, headers: { ...request.headers, ...asNode } }),
  };
  for (const [name, [namespace, ...rules]] of Object.entries(accounts)) {
    await create(yaml(`apiVersion: v1, kind: ServiceAccount, metadata: { name: ${name} }`), 'team');
    await create(makeRole('', `role-${name}`, ...rules));
    for (const where of name === 'creator' ? [namespace, 'baseline', 'restricted'] : [namespace])
      await create(
        makeBinding(where, name, `ClusterRole/role-${name}`, `ServiceAccount/team/${name}`),
        where,
      );
    const { text } = await send({
      method: 'POST',
      path: `/api/v1/namespaces/team/serviceaccounts/${name}/token`,
      body: { spec: {} },
    });
    const { token } = JSON.parse(text).status;
    callers[name] = (request) => send(request, token);
  }
  const probe = { method: 'GET', path: '/api/v1/namespaces/team/configmaps/mine' };
  await until('the last role is in force', async () => (await callers.installer!(probe)).code === 200);
  return callers as Callers;
}

/** An object may exist already, because two resources can share their objects. */
export async function createObject(send: Send, body: Json, namespace: string): Promise<void> {
  const resource = comparedResources().find(
    (one) => one.kind === body.kind && baseOf(one).endsWith(`/${body.apiVersion}`),
  )!;
  const path = `${baseOf(resource)}${namespace && `/namespaces/${namespace}`}/${resource.resource}`;
  await until(`${path} takes its sample`, async () => {
    const { code, text } = await send({ method: 'POST', path, body });
    return code === 201 || code === 409 || Promise.reject(new Error(text));
  });
}
