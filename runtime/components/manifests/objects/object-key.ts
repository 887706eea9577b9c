/** Names an object in one line, such as `Deployment.apps shop/web`, and finds its place in the API. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { DiscoveredResource } from '../../../kubernetes/client/discover.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';

export interface ObjectName {
  /** '' for the core group. */
  readonly group: string;
  readonly kind: string;
  /** '' for objects without a namespace. */
  readonly namespace: string;
  readonly name: string;
}

export function formatKey({ group, kind, namespace, name }: ObjectName): string {
  return `${kind}${group === '' ? '' : `.${group}`} ${namespace === '' ? '' : `${namespace}/`}${name}`;
}

/** Reads what `formatKey` has written. */
export function parseKey(key: string): ObjectName {
  // Split only at the first space, because the names of roles may contain spaces.
  const at = key.indexOf(' ');
  const [kind = '', ...group] = key.slice(0, at).split('.');
  const [name = '', namespace = ''] = key
    .slice(at + 1)
    .split('/')
    .reverse();
  return { group: group.join('.'), kind, namespace, name };
}

/** Returns the resource of a manifest, in the manifest's version. Null if the API does not serve it. */
export function resourceOf(
  { apiVersion, kind }: ApiObject,
  served: readonly DiscoveredResource[],
): DiscoveredResource | null {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return served.find((one) => one.kind === kind && one.group === group && one.version === version) ?? null;
}

/**
 * Returns the object's location in the API. If the kind is namespaced and the manifest names no namespace,
 * `default` is used.
 */
export function refOf(
  { group, version, resource, namespaced }: DiscoveredResource,
  { namespace = '', name = '' }: { readonly namespace?: string; readonly name?: string },
): ObjectRef {
  return { group, version, resource, namespace: namespaced ? namespace || 'default' : '', name };
}

/** The API's reason for refusing a Secret can quote its values. */
export function isAboutSecret(key: string): boolean {
  return parseKey(key).kind === 'Secret';
}
