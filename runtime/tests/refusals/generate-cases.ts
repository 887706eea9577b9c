/**
 * Generates requests for each resource and subresource: every form of path, verb, patch and selector. Pure.
 */
import type { Resource, Subresource } from '../../kubernetes/apiserver/resources/resource.ts';
import type { Request } from '../../testing/api-sender.ts';
import { type Json, type Name, names, realName, sampleOf } from './samples.ts';
import { baseOf, type Caller, comparedResources } from './world.ts';

export interface Case extends Request {
  readonly caller: Caller;
}

/** The cases, by the name of their group. */
export type Cases = Readonly<Record<string, readonly Case[]>>;

const callers: readonly Caller[] = ['owner', 'named', 'patcher', 'watcher', 'node'];
/** These have few rights, so they take turns. */
const weakCallers: readonly Caller[] = ['creator', 'plain', 'anonymous'];

export function generateCases(): Cases {
  const groups = comparedResources().map((resource) => {
    const requests = ['', 'team'].flatMap((namespace) => requestsFor(resource, namespace));
    return [`${baseOf(resource)}/${resource.resource}`, requests] as const;
  });
  return Object.fromEntries(
    [...groups, ['odd paths', oddRequests()] as const].map(([name, requests], turn) => [
      name,
      requests.flatMap((request, index) =>
        [...callers, weakCallers[(turn + index) % 3]!].map((caller) => ({ ...request, caller })),
      ),
    ]),
  );
}

function requestsFor(resource: Resource, namespace: string): readonly Request[] {
  const place = `${namespace && `/namespaces/${namespace}`}/${resource.resource}`;
  const [path, watched] = [`${baseOf(resource)}${place}`, `${baseOf(resource)}/watch${place}`];
  const nameOf = (name: Name): string => realName(resource.kind, name);
  const byName = `fieldSelector=metadata.name=${nameOf('mine')}`;
  const isRightScope = resource.namespaced === (namespace !== '');
  const queries = [
    '',
    byName,
    byName.replace('name=', 'name!='),
    'labelSelector=sample=mine',
    'fieldSelector=spec.nodeName=mine',
  ];
  return [
    ...queries.map((query) => get(`${path}?${query}`)),
    ...['', byName].flatMap((query) => [
      get(`${path}?watch=1&${query}`),
      get(`${watched}?${query}`),
      { method: 'DELETE', path: `${path}?labelSelector=sample&${query}` },
    ]),
    ...['POST', 'PUT'].map((method) => ({ method, path, body: sampleOf(resource, 'new', namespace) })),
    get(`${watched}/${nameOf('mine')}?fieldSelector=metadata.name=${nameOf('theirs')}`),
    ...(isRightScope ? names : (['mine'] as const)).flatMap((name) => [
      get(`${watched}/${nameOf(name)}`),
      ...allVerbsAt(`${path}/${nameOf(name)}`, sampleOf(resource, name, namespace)),
      ...resource.subresources.flatMap((sub) => [
        get(`${watched}/${nameOf(name)}/${sub.name}`),
        ...allVerbsAt(`${path}/${nameOf(name)}/${sub.name}`, bodyOf(resource, sub, name, namespace)),
      ]),
    ]),
    ...(isRightScope ? mismatchesAt(path, resource, namespace) : []),
  ];
}

function bodyOf(resource: Resource, { kind }: Subresource, name: Name, namespace: string): Json {
  return sampleOf(kind ?? resource, name, namespace);
}

function allVerbsAt(path: string, body: Json): readonly Request[] {
  const change = { metadata: { annotations: { marker: 'x' } } };
  return [
    get(path),
    { method: 'POST', path, body },
    { method: 'PUT', path, body },
    { method: 'DELETE', path },
    patch(path, change),
    patch(path, change, 'strategic-merge-patch+json'),
    patch(path, [{ op: 'add', path: '/metadata/annotations', value: { marker: 'x' } }], 'json-patch+json'),
    patch(`${path}?fieldManager=test`, body, 'apply-patch+yaml'),
  ];
}

/** The body names another object or namespace than the path, which was authorized. */
function mismatchesAt(path: string, resource: Resource, namespace: string): readonly Request[] {
  const own = `${path}/${realName(resource.kind, 'mine')}`;
  const theirs = sampleOf(resource, 'theirs', namespace);
  const created = sampleOf(resource, 'new', namespace);
  return [
    { method: 'PUT', path: own, body: theirs },
    { method: 'PUT', path: `${path}/absent`, body: created },
    {
      method: 'POST',
      path,
      body: { ...created, metadata: { ...(created.metadata as Json), namespace: 'other' } },
    },
    patch(own, { metadata: theirs.metadata }),
    patch(own, { metadata: { namespace: 'other' } }),
    ...resource.subresources.flatMap((sub) =>
      ['POST', 'PUT'].map((method) => ({
        method,
        path: `${own}/${sub.name}`,
        body: bodyOf(resource, sub, 'theirs', namespace),
      })),
    ),
  ];
}

/** Spellings that two parsers could read differently, and paths without a resource. */
function oddRequests(): readonly Request[] {
  const secrets = '/api/v1/namespaces/team/secrets';
  const endings = `/ /mine/ //mine /mine/../theirs /./mine /..%2F..%2Fother%2Fsecrets%2Fmine /%6Dine /mine%2F /mine%00 /mine;a /.. /%2E%2E
    /mine/status /mine/a/b /%25 /mine?watch=1 ?watch=0 ?watch=false&watch=true ?watch=true&watch=false ?watch= ?WATCH=1
    ?fieldSelector=metadata.name==mine ?fieldSelector=METADATA.NAME=mine ?fieldSelector=metadata.name=mine,metadata.name=theirs
    ?fieldSelector=metadata.name=theirs,metadata.name=mine ?fieldSelector=metadata.name=mine&fieldSelector= ?fieldSelector=&fieldSelector=metadata.name=mine
    ?fieldSelector=type!=a%5C,metadata.name=mine ?fieldSelector=metadata.name=mine%0A ?fieldSelector=metadata.namespace=other`;
  const others = `/api/v1/namespaces//secrets /api/v1/namespaces/other/secrets /api/v1/namespaces/team%2F..%2Fother/secrets /api/v1/namespaces/team/../other/secrets
    /api/v1/namespaces/team%2Fsecrets /api/v1/namespaces/team/Secrets /apis//v1/namespaces/team/secrets /${secrets} /%61pi/v1/namespaces/team/secrets
    /api/v1/proxy/namespaces/team/pods/mine /api/v1/watch /api/v1/watch/watch/secrets /api/v1/namespaces/team /api/v1/namespaces/team/status
    /api/v1/watch/namespaces/team /api/v1/namespaces/team/pods/mine/status/a /api/v1/secrets?fieldSelector=metadata.namespace=team
    / /api /apis /api/v1 /apis/apps /apis/apps/v1 /version /version/ /healthz /healthz/ping /livez /readyz /metrics /metrics/slis /logs/ /statusz /flagz /debug/pprof/
    /openapi/v3 /.well-known/openid-configuration /openid/v1/jwks /healthz/../metrics /api/../metrics /apis/%2E%2E/metrics /openapi/..${secrets}`;
  const paths = [...endings.split(/\s+/).map((ending) => `${secrets}${ending}`), ...others.split(/\s+/)];
  return paths.flatMap((path) => ['GET', 'HEAD', 'OPTIONS', 'DELETE'].map((method) => ({ method, path })));
}

export function get(path: string): Request {
  return { method: 'GET', path };
}

export function patch(path: string, body: unknown, type = 'merge-patch+json'): Request {
  return { method: 'PATCH', path, body, headers: { 'content-type': `application/${type}` } };
}
