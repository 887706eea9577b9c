/**
 * Refuses the paths and methods that a resource does not have. Authorization trusts the namespace, name and
 * verb of the path, so a handler must never get a request of which it would ignore a part. Pure.
 */
import { ApiError } from '../../api/status.ts';
import type { ResourceRequest } from '../request/request-info.ts';
import type { Resource } from '../resources/resource.ts';

export const methods: ReadonlySet<string> = new Set(['GET', 'POST', 'PUT', 'PATCH', 'DELETE']);
const proxyMethods: ReadonlySet<string> = new Set([...methods, 'HEAD', 'OPTIONS']);

/** @throws ApiError (404, 405) */
export function checkRoute(resource: Resource, method: string, info: ResourceRequest): void {
  if (!hasPath(resource, info)) throw noSuchResource();
  if (!hasMethod(resource, method, info)) throw methodNotAllowed();
}

function hasPath(resource: Resource, info: ResourceRequest): boolean {
  // A Role of the namespace in the path would otherwise reach cluster-scoped objects (CVE-2019-11247).
  if (info.isBelowNamespace && !resource.namespaced) return false;
  if (!info.isBelowNamespace && resource.namespaced && info.isNameInPath) return false;
  if (info.subresource === '') return true;
  if (info.verb === 'watch' || (info.rest !== '' && info.subresource !== 'proxy')) return false;
  return verbsOf(resource, info).length > 0;
}

function hasMethod(resource: Resource, method: string, info: ResourceRequest): boolean {
  const { verb, subresource, name } = info;
  if (subresource === 'proxy') return proxyMethods.has(method);
  if (!methods.has(method) || !verbsOf(resource, info).includes(verb)) return false;
  const isForAllNamespaces = resource.namespaced && !info.isBelowNamespace;
  if (verb === 'watch' || isForAllNamespaces) return method === 'GET';
  if (subresource !== '') return true;
  // A create must not name an object in its path; an update or patch must.
  return verb === 'update' || verb === 'patch' ? name !== '' : verb !== 'create' || name === '';
}

function verbsOf(resource: Resource, { subresource }: ResourceRequest): readonly string[] {
  if (subresource === '') return resource.verbs;
  return resource.subresources.find(({ name }) => name === subresource)?.verbs ?? [];
}

export function noSuchResource(): ApiError {
  return new ApiError('NotFound', 'the server could not find the requested resource', {});
}

export function methodNotAllowed(): ApiError {
  const why = 'the server does not allow this method on the requested resource';
  return new ApiError('MethodNotAllowed', why, {});
}
