/**
 * Answers Helm's function `lookup` on loopback, like a cluster that has only the given Secrets and
 * ConfigMaps. Many charts cannot render an upgrade without that.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fullVersion } from '../../../../runtime/base/kubernetes-version.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ApiKind } from '../api-kinds.ts';

export interface Lookup {
  readonly kind: string;
  readonly namespace: string;
  /** '' for a list. */
  readonly name: string;
  readonly found: Manifest | undefined;
}

const notFound = { apiVersion: 'v1', kind: 'Status', status: 'Failure', reason: 'NotFound', code: 404 };
const resourceOf = ({ kind }: ApiKind): string => `${kind.toLowerCase()}s`;

export async function serveLookups(kinds: readonly ApiKind[], objects: readonly Manifest[]) {
  // The path is random, because the objects can contain the user's passwords.
  const prefix = `/${randomUUID()}`;
  const lookups: Lookup[] = [];
  const answer = (path: string): object | undefined => {
    const [, apiVersion, namespace = '', resource, name = ''] =
      /^\/apis?\/(v1|[^/]+\/[^/]+)(?:\/namespaces\/([^/]+)(?=\/))?(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(path) ??
      [];
    if (apiVersion === undefined) return describeServer(path, kinds);
    const served = kinds.filter((one) => one.apiVersion === apiVersion);
    if (resource === undefined) return listResources(apiVersion, served);
    const kind = served.find((one) => resourceOf(one) === resource)?.kind ?? apiVersion;
    const found = objects.findLast(
      (one) => one.kind === kind && one.metadata.namespace === namespace && one.metadata.name === name,
    );
    lookups.push({ kind, namespace, name, found });
    return found;
  };
  const server = createServer(({ method, url = '' }, response) => {
    const isOwn = method === 'GET' && url.startsWith(prefix);
    const body = isOwn ? answer(url.slice(prefix.length).split('?')[0]!) : undefined;
    response
      .writeHead(body ? 200 : 404, { 'content-type': 'application/json' })
      .end(JSON.stringify(body ?? notFound));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}${prefix}`,
    lookups,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

/** Helm 4 takes `.Capabilities` from the server. */
function describeServer(path: string, kinds: readonly ApiKind[]): object | undefined {
  const version = fullVersion;
  const [major, minor] = version.split('.');
  if (path === '/version') return { major, minor, gitVersion: `v${version}` };
  if (path === '/api') return { kind: 'APIVersions', versions: ['v1'] };
  if (path !== '/apis') return undefined;
  const all = new Set(kinds.map(({ apiVersion }) => apiVersion).filter((one) => one.includes('/')));
  const groups = [...Map.groupBy(all, (one) => one.split('/')[0])].map(([name, members]) => {
    const versions = members.map((groupVersion) => ({ groupVersion, version: groupVersion.split('/')[1] }));
    return { name, versions, preferredVersion: versions[0] };
  });
  return { kind: 'APIGroupList', groups };
}

function listResources(groupVersion: string, kinds: readonly ApiKind[]): object {
  const byName = new Map(kinds.map((one) => [resourceOf(one), one]));
  const resources = [...byName].map(([name, { kind, namespaced }]) => ({
    name,
    kind,
    namespaced,
    verbs: ['get', 'list'],
  }));
  return { kind: 'APIResourceList', groupVersion, resources };
}
