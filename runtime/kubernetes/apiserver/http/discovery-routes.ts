/** Serves discovery (`/api`, `/apis` and the paths below), aggregated or as single documents. */

import type { Registry } from '../../api/schemas/registry.ts';
import { ApiError } from '../../api/status.ts';
import { mergeAggregated, mergeGroup, mergePlain } from '../aggregation/merge-discovery.ts';
import type { RemoteVersion } from '../aggregation/remote-discovery.ts';
import { aggregatedDiscovery, etagOf } from '../discovery/aggregated.ts';
import { apiGroup, apiGroupList, apiResourceList, apiVersions } from '../discovery/plain.ts';
import type { GroupVersion } from '../resources/resource.ts';
import type { HttpAnswer, HttpRequest } from './exchange.ts';
import { writtenAnswer } from './plain-answers.ts';

export interface Discovered {
  readonly registry: Registry;
  /** The group-versions that this server itself serves. */
  readonly groupVersions: readonly GroupVersion[];
  /** The group-versions that other servers serve. */
  readonly remotes: readonly RemoteVersion[];
  /** The host and port of this node. */
  readonly ownAddress: string;
}

/** @returns null if there is no discovery document at the path */
export function discover(known: Discovered, request: HttpRequest): HttpAnswer | null {
  const { registry, groupVersions, remotes, ownAddress } = known;
  const [root, group, version, ...rest] = request.path.split('/').filter((part) => part !== '');
  if (rest.length > 0) return null;
  if (root === 'api') return discoverCore(registry, groupVersions, request, ownAddress, group, version);
  if (root !== 'apis') return null;
  if (group === undefined) {
    const others = groupVersions.filter((item) => item.group !== '');
    const list = (): object => mergePlain(apiGroupList(groupVersions), remotes);
    return answerAggregated(others, remotes, request) ?? answerPlain(registry, list(), request);
  }
  if (version === undefined) {
    const found = mergeGroup(apiGroup(groupVersions, group), group, remotes);
    return found === null ? null : answerPlain(registry, found, request);
  }
  return resources(registry, groupVersions, { group, version }, request);
}

function discoverCore(
  registry: Registry,
  groupVersions: readonly GroupVersion[],
  request: HttpRequest,
  ownAddress: string,
  version: string | undefined,
  more: string | undefined,
): HttpAnswer | null {
  if (more !== undefined) return null;
  if (version !== undefined) return resources(registry, groupVersions, { group: '', version }, request);
  const core = groupVersions.filter(({ group }) => group === '');
  return (
    answerAggregated(core, [], request) ??
    answerPlain(registry, apiVersions(groupVersions, ownAddress), request)
  );
}

function resources(
  registry: Registry,
  groupVersions: readonly GroupVersion[],
  { group, version }: { readonly group: string; readonly version: string },
  request: HttpRequest,
): HttpAnswer | null {
  const found = groupVersions.find((item) => item.group === group && item.version === version);
  return found === undefined ? null : answerPlain(registry, apiResourceList(found), request);
}

const aggregatedForms =
  /application\/json\s*;(?=[^,]*\bg=apidiscovery\.k8s\.io)(?=[^,]*\bas=APIGroupDiscoveryList)[^,]*\bv=(v2beta1|v2)\b/g;

/**
 * Aggregated discovery, if the client accepts it. The answer has the requested media type, so that clients
 * recognise the aggregated form.
 */
function answerAggregated(
  groupVersions: readonly GroupVersion[],
  remotes: readonly RemoteVersion[],
  { headers }: HttpRequest,
): HttpAnswer | null {
  const [form] = [...(headers.accept ?? '').slice(0, 4096).matchAll(aggregatedForms)];
  if (form === undefined) return null;
  const version = form[1] as 'v2' | 'v2beta1';
  const all = mergeAggregated(aggregatedDiscovery(groupVersions, version), remotes);
  const text = `${JSON.stringify(all)}\n`;
  const etag = etagOf(text);
  const common = { etag, vary: 'Accept' };
  if (headers['if-none-match'] === etag) return { code: 304, headers: common, body: [] };
  const type = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;
  return { code: 200, headers: { ...common, 'content-type': type }, body: [Buffer.from(text)] };
}

function answerPlain(registry: Registry, document: object, request: HttpRequest): HttpAnswer {
  // A single group or version has no aggregated form. Clients that prefer the aggregated form also accept
  // plain JSON, which they get here.
  const answer = writtenAnswer(registry, 200, document, request);
  if (answer !== null) return { ...answer, headers: { ...answer.headers, vary: 'Accept' } };
  throw new ApiError(
    'NotAcceptable',
    'only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf',
  );
}
