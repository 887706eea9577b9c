/**
 * Reads the discovery document of each extension server periodically, and whenever its APIService changes.
 * While a server does not respond, its last known resources are listed as stale.
 * (k8s.io/kube-aggregator/pkg/apiserver/handler_discovery.go)
 */
import { isDeepStrictEqual } from 'node:util';
import { clearTimeout, setTimeout, timeoutSignal } from '../../../base/host/time.ts';
import { listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import { parseJson } from '../../api/schemas/json-text.ts';
import type { UserInfo } from '../../api/user.ts';
import { groups } from '../../api/user.ts';
import { readAnswer } from '../outgoing/read-answer.ts';
import { belowPath, type Swagger } from './merge-swagger.ts';
import { readPlainResources } from './plain-resources.ts';
import type { RemoteService } from './remote-services.ts';
import type { ServiceCaller } from './service-caller.ts';

/** The discovery data of one group-version. */
export interface RemoteVersion {
  readonly service: Pick<
    RemoteService,
    'group' | 'version' | 'groupPriority' | 'versionPriority' | 'isAvailable'
  >;
  /** Items in the format `APIResourceDiscovery`. */
  readonly resources: readonly object[];
  readonly freshness: 'Current' | 'Stale';
  /** The URL of the group-version's OpenAPI v3 document, without the host; '' if there is none. */
  readonly openApiUrl: string;
  /**
   * This group-version's part of the server's OpenAPI v2 document. Null if the server returned no document.
   */
  readonly swagger: Swagger | null;
}

/** The user that reads discovery documents from extension servers. */
export const aggregatorUser: UserInfo = {
  name: 'system:kube-aggregator',
  uid: '',
  extra: {},
  groups: [groups.masters],
};

const everyMilliseconds = 60_000;
const afterFailureMilliseconds = 5_000;
const timeoutMilliseconds = 5_000;
const maxBytes = 8 * 1024 * 1024;

interface Known {
  readonly fingerprint: string;
  resources: readonly object[];
  openApiUrl: string;
  swagger: Swagger | null;
  freshness: 'Current' | 'Stale';
  timer: NodeJS.Timeout | undefined;
  readonly stop: AbortController;
}

export function openRemoteDiscovery(services: () => readonly RemoteService[], caller: ServiceCaller) {
  const known = new Map<string, Known>();
  const look = async (service: RemoteService, entry: Known): Promise<void> => {
    const found = await ask(caller, service, entry).catch(() => null);
    if (entry.stop.signal.aborted) return;
    if (found === null) entry.freshness = 'Stale';
    else Object.assign(entry, found, { freshness: 'Current' });
    const pause = found === null ? afterFailureMilliseconds : everyMilliseconds;
    entry.timer = setTimeout(() => void look(service, entry), pause);
  };
  const forget = (name: string): Known | undefined => {
    const entry = known.get(name);
    entry?.stop.abort();
    clearTimeout(entry?.timer);
    known.delete(name);
    return entry;
  };
  return {
    versions: (): readonly RemoteVersion[] =>
      services().map((service) => {
        const entry = known.get(nameOf(service));
        const { resources = [], freshness = 'Stale' as const, openApiUrl = '', swagger = null } = entry ?? {};
        return { service, resources, freshness, openApiUrl, swagger };
      }),
    /** Must be called when the APIServices have changed. */
    changed: (): void => {
      const wanted = new Map(services().map((service) => [nameOf(service), service]));
      for (const name of known.keys()) if (!wanted.has(name)) forget(name);
      for (const [name, service] of wanted) {
        const fingerprint = JSON.stringify(service);
        if (known.get(name)?.fingerprint === fingerprint) continue;
        const old = forget(name);
        const entry: Known = {
          fingerprint,
          resources: old?.resources ?? [],
          openApiUrl: old?.openApiUrl ?? '',
          swagger: old?.swagger ?? null,
          freshness: 'Stale',
          timer: undefined,
          stop: new AbortController(),
        };
        known.set(name, entry);
        void look(service, entry);
      }
    },
    close: () => {
      for (const name of known.keys()) forget(name);
    },
  };
}

function nameOf({ group, version }: RemoteService): string {
  return `${version}.${group}`;
}

const aggregatedAccept = [
  'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList',
  'application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList;q=0.9',
  'application/json;q=0.8',
].join(',');

/** Rejects if the server does not return its resources. */
async function ask(
  caller: ServiceCaller,
  service: RemoteService,
  { stop: { signal: stop }, swagger: known }: Known,
) {
  const read = async (path: string, accept: string): Promise<unknown> => {
    const signal = AbortSignal.any([stop, timeoutSignal(timeoutMilliseconds)]);
    const headers = ['Accept', accept];
    const request = { method: 'GET', path, headers, user: aggregatorUser, signal };
    const response = await caller.call(service, request);
    const text = (await readAnswer(response, maxBytes)).toString('utf8');
    if (response.statusCode !== 200) throw new Error(`${path} returned status ${response.statusCode}`);
    return parseJson(text);
  };
  const { group, version } = service;
  const resources =
    (await read('/apis', aggregatedAccept).then(
      (document) => aggregatedResources(document, service),
      () => null,
    )) ?? readPlainResources(await read(`/apis/${group}/${version}`, 'application/json'), group, version);
  const openApi = await read('/openapi/v3', 'application/json').catch(() => null);
  const openApiUrl = stringAt(openApi, 'paths', `apis/${group}/${version}`, 'serverRelativeURL');
  const document = await read('/openapi/v2', 'application/json').catch(() => null);
  const swagger = document === null ? null : belowPath(document, `/apis/${group}/${version}/`);
  // Return the same object if nothing has changed, so that the merged document is not built again.
  const isKnown = known !== null && swagger !== null && isDeepStrictEqual(swagger, known);
  return { resources, openApiUrl, swagger: isKnown ? known : swagger };
}

/** Returns null if the document is not in the aggregated format, or does not list the group-version. */
function aggregatedResources(document: unknown, { group, version }: RemoteService): readonly object[] | null {
  if (stringAt(document, 'kind') !== 'APIGroupDiscoveryList') return null;
  const found = listAt(document, 'items').find((item) => stringAt(item, 'metadata', 'name') === group);
  const own = listAt(found, 'versions').find((item) => stringAt(item, 'version') === version);
  return own === undefined ? null : listAt(own, 'resources').map((item) => objectAt(item));
}
