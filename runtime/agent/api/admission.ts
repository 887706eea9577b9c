/**
 * Connects the admission policies of the Kubernetes API to this node: to its store, its kinds and its
 * services.
 */

import { dateNow, sleep } from '../../base/host/time.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import { admitHosts } from '../../kubernetes/apiserver/admission/admit-hosts.ts';
import { limitedRoles } from '../../kubernetes/apiserver/admission/limited-roles.ts';
import type { AdmissionOptions } from '../../kubernetes/apiserver/admission/open-admission.ts';
import { openAdmission } from '../../kubernetes/apiserver/admission/open-admission.ts';
import { paramAccess } from '../../kubernetes/apiserver/admission/policies/param-access.ts';
import type { FindParams } from '../../kubernetes/apiserver/admission/policies/params.ts';
import type { QuotaStore } from '../../kubernetes/apiserver/admission/resource-quota.ts';
import { sharedAnnotation } from '../../kubernetes/apiserver/authorization/limited-callers.ts';
import type { RbacReader } from '../../kubernetes/apiserver/authorization/rbac-index.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import {
  normalized,
  normalizeObject,
  storageKeyOf,
} from '../../kubernetes/apiserver/handlers/served-kind.ts';
import { shapeOf } from '../../kubernetes/apiserver/managed-fields/shape.ts';
import type { Resource } from '../../kubernetes/apiserver/resources/resource.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { withAnnotations } from '../../kubernetes/controllers/volumes/local-state.ts';
import { admitAddresses } from '../../kubernetes/network/services/admit-addresses.ts';
import { readStored } from '../core/stored-reads.ts';
import { resolveServices } from './service-addresses.ts';
import type { ApiStorage } from './storage.ts';

export interface ApiAdmissionOptions
  extends Pick<ApiStorage, 'registry' | 'store' | 'dependencies'>,
    Omit<
      AdmissionOptions,
      'reads' | 'quotas' | 'webhooks' | 'findParams' | 'shapeOf' | 'makeSuffix' | 'wait'
    > {
  readonly kinds: Kinds;
  readonly rbac: RbacReader;

  /** The addresses of the addon `load-balancer`. Default: none. */
  readonly addressPool?: (() => readonly string[]) | undefined;
  /** The TCP ports of addons, with their names. Default: none. */
  readonly reservedPorts?: (() => ReadonlyMap<number, string>) | undefined;
}

const againMilliseconds = 150;

export function openApiAdmission(options: ApiAdmissionOptions) {
  const { registry, store, kinds, dependencies, authorizer, more } = options;
  const reads = readStored(store, kinds);
  const admission = openAdmission({
    ...options,
    reads,
    more: [
      ...more,
      limitedRoles({ ...options, reads, markShared: (name) => markShared(kinds, name) }),
      paramAccess({ reads, kinds, authorizer }),
      admitAddresses(reads, { ...options, pool: options.addressPool ?? (() => []) }),
      admitHosts(reads, masterUser.name),
    ],
    quotas: quotaStore(kinds),
    findParams: findParams(kinds),
    shapeOf: (resource, { apiVersion, kind }) => {
      if (resource.storage !== null && kind === resource.kind) return kinds.served(resource).managed.shape;
      const [version = '', group = ''] = String(apiVersion).split('/').reverse();
      return shapeOf(registry.kind({ group, version, kind: String(kind) }));
    },
    makeSuffix: dependencies.makeSuffix,
    wait: () => sleep(againMilliseconds),
    webhooks: {
      resolve: resolveServices(kinds),
      equivalents: (resource) => equivalents(kinds, resource),
      convert: (object, from, to) => convert(kinds, object, from, to),
      normalize: (resource, object) => {
        // The object of a subresource request can have its own kind, such as Binding. The defaults of the
        // resource do not fit such an object, so only normalize it.
        if (resource.storage === null || object.kind !== resource.kind)
          return normalizeObject(registry, object);
        const kind = kinds.served(resource);
        return normalized(kind, kind.strategy.setDefaults, kind.normalize(object));
      },
      makeUid: dependencies.makeUid,
    },
  });
  return { admission, close: reads.close };
}

async function markShared(kinds: Kinds, name: string): Promise<void> {
  const kind = kinds.served(kinds.resource({ group: '', version: 'v1', resource: 'namespaces' }) as Resource);
  await kind.objects.change(storageKeyOf(kind, '', name), (namespace) => ({
    kind: 'store',
    object: withAnnotations(namespace, { [sharedAnnotation]: 'true' }),
  }));
}

function quotaStore(kinds: Kinds): QuotaStore {
  return {
    nowMilliseconds: dateNow,
    change: async (namespace, name, decide) => {
      const resource = kinds.resource({ group: '', version: 'v1', resource: 'resourcequotas' });
      const kind = kinds.served(resource as Resource);
      await kind.objects.change(storageKeyOf(kind, namespace, name), (quota) => ({
        kind: 'store',
        object: decide(quota),
      }));
    },
  };
}

/** Returns the other versions of a resource: those that are stored under the same prefix. */
function equivalents(kinds: Kinds, resource: Resource): readonly Resource[] {
  const { storage, version, group } = resource;
  if (storage === null) return [];
  return kinds.groupVersions
    .flatMap(({ resources }) => resources)
    .filter(
      (one) => one.storage?.prefix === storage.prefix && (one.version !== version || one.group !== group),
    );
}

/** Converts an object to another version, through the stored version. */
async function convert(kinds: Kinds, object: ApiObject, from: Resource, to: Resource): Promise<ApiObject> {
  const stored = (await kinds.served(from).conversion?.toStored(object)) ?? object;
  const [served] = (await kinds.served(to).conversion?.toServed([stored])) ?? [stored];
  return served ?? stored;
}

function findParams(kinds: Kinds): FindParams {
  return async ({ apiVersion, kind: kindName }, namespace, name) => {
    const [version = '', group = ''] = apiVersion.split('/').reverse();
    const resources = kinds.groupVersions.find(
      (one) => one.group === group && one.version === version,
    )?.resources;
    const resource = resources?.find((one) => one.kind === kindName && one.storage !== null);
    if (resource === undefined) return null;
    const kind = kinds.served(resource);
    const { namespaced: isNamespaced } = resource;
    if (name !== '') {
      const found = await kind.objects.get(storageKeyOf(kind, namespace, name));
      return { isNamespaced, objects: found === null ? [] : [decodeFromStore(found.bytes, found.revision)] };
    }
    const below = isNamespaced ? `${namespace}/` : '';
    const { items } = await kind.objects.list(below, { kind: 'newest', limit: 0 });
    return { isNamespaced, objects: items.map(({ bytes, revision }) => decodeFromStore(bytes, revision)) };
  };
}
