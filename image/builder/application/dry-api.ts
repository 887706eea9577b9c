/** Runs the API server's own steps for a write, without a datastore and without admission. */

import { messageOf } from '../../../runtime/base/message-of.ts';
import { imageInventory } from '../../../runtime/components/manifests/apply/inventory.ts';
import type { Store } from '../../../runtime/datastore/store.ts';
import { apiVersionOf } from '../../../runtime/kubernetes/api/api-version.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { parseJson, stringifyJson } from '../../../runtime/kubernetes/api/schemas/json-text.ts';
import type { JsonObject } from '../../../runtime/kubernetes/api/schemas/protobuf/json-value.ts';
import { Registry } from '../../../runtime/kubernetes/api/schemas/registry.ts';
import { ApiError } from '../../../runtime/kubernetes/api/status.ts';
import {
  asDefinition,
  storedResourceOf,
} from '../../../runtime/kubernetes/apiserver/custom-resources/definition.ts';
import { customKind } from '../../../runtime/kubernetes/apiserver/custom-resources/served/custom-kind.ts';
import { accountApply } from '../../../runtime/kubernetes/apiserver/handlers/account.ts';
import { noAdmission } from '../../../runtime/kubernetes/apiserver/handlers/admission.ts';
import { prepareObject } from '../../../runtime/kubernetes/apiserver/handlers/create.ts';
import { realDependencies } from '../../../runtime/kubernetes/apiserver/handlers/dependencies.ts';
import { type ServedKind, serveKind } from '../../../runtime/kubernetes/apiserver/handlers/served-kind.ts';
import { decideUpdate } from '../../../runtime/kubernetes/apiserver/handlers/update.ts';
import { convertStored } from '../../../runtime/kubernetes/apiserver/kinds/convert.ts';
import { strategyOf } from '../../../runtime/kubernetes/apiserver/kinds/strategies.ts';
import { checkApplied } from '../../../runtime/kubernetes/apiserver/managed-fields/check-applied.ts';
import { ManagedFieldsError } from '../../../runtime/kubernetes/apiserver/managed-fields/managed-fields-error.ts';
import { applyMergePatch } from '../../../runtime/kubernetes/apiserver/patch/merge-patch.ts';
import { applyStrategicMergePatch } from '../../../runtime/kubernetes/apiserver/patch/strategic-merge-patch.ts';
import { builtInResources, isDefinition } from './api-kinds.ts';

export interface Refusal {
  /** Such as `spec.ports[0].name`; '' for the whole object. */
  readonly field: string;
  readonly message: string;
}

/** A served kind keeps a store, but preparing an object never uses it. */
const store = {} as Store;
const user = { name: 'trivet', uid: '', groups: [], extra: {} };

export class DryApi {
  readonly #registry: Registry;
  /** Kinds are made when they are first needed, by `APIVERSION KIND`. */
  readonly #kinds = new Map<string, ServedKind | (() => ServedKind)>();

  /** @param types the content of `typesFile` */
  constructor(types: string) {
    const registry = new Registry(types);
    this.#registry = registry;
    for (const resource of builtInResources().filter(({ storage }) => storage !== null))
      this.#kinds.set(`${apiVersionOf(resource)} ${resource.kind}`, () =>
        serveKind({ registry, resource, store, strategy: strategyOf(resource), convert: convertStored }),
      );
  }

  /** Returns null if the kind is not served. An accepted definition adds its kinds. */
  async create(object: ApiObject, warn: (text: string) => void): Promise<readonly Refusal[] | null> {
    const kind = this.#kindOf(object);
    if (kind === null) return null;
    const unknown = kind
      .unknownFields(object)
      .map((field) => ({ field, message: 'there is no such field: correct its name or indentation' }));
    try {
      this.#define(await prepare(kind, object, null, warn));
      return unknown.length > 0 ? unknown : refusalsOfApply(kind, object);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return [...unknown, ...refusalsIn(error)];
    }
  }

  /**
   * Does a forced server-side apply, as the cluster does with its manifests.
   * `object` is null if it is refused. An object of an unknown kind is accepted as it is.
   */
  async apply(
    body: ApiObject,
    live: ApiObject | null,
  ): Promise<{ readonly object: ApiObject | null; readonly refusals: readonly Refusal[] }> {
    const kind = this.#kindOf(body);
    if (kind === null) return { object: body, refusals: [] };
    const { namespace, ...rest } = body.metadata;
    const metadata = kind.resource.namespaced ? { ...rest, namespace: namespace || 'default' } : rest;
    const sent = parseJson(stringifyJson({ ...body, metadata })) as unknown as ApiObject;
    const accounting = {
      manager: imageInventory,
      subresource: '',
      time: realDependencies.now(),
      force: true,
    };
    try {
      const prepared = await prepare(kind, accountApply(kind, live, sent, accounting), live, () => {});
      this.#define(prepared);
      return {
        object: { ...prepared, metadata: { ...prepared.metadata, resourceVersion: '1' } },
        refusals: [],
      };
    } catch (error) {
      // The server answers an unexpected error with a refusal too.
      const refusals =
        error instanceof ApiError ? refusalsIn(error) : [{ field: '', message: messageOf(error) }];
      return { object: refusals.length === 0 ? body : null, refusals };
    }
  }

  /** Merges as `kubectl patch` does: strategically, except for custom kinds. @throws PatchError */
  patch<Value extends Pick<ApiObject, 'apiVersion' | 'kind'>>(object: Value, patch: Value): Value {
    const type = this.#kindOf(object)?.type;
    const [before, change] = [object as JsonObject, patch as JsonObject];
    return (type
      ? applyStrategicMergePatch(type, before, change)
      : applyMergePatch(before, change)) as unknown as Value;
  }

  #kindOf(object: Pick<ApiObject, 'apiVersion' | 'kind'>): ServedKind | null {
    const key = `${object.apiVersion} ${object.kind}`;
    const known = this.#kinds.get(key);
    if (known === undefined) return null;
    const kind = typeof known === 'function' ? known() : known;
    this.#kinds.set(key, kind);
    return kind;
  }

  #define(object: ApiObject): void {
    if (!isDefinition(object)) return;
    const { status: _, ...definition } = asDefinition(object);
    for (const version of definition.spec.versions.filter(({ served }) => served)) {
      const resource = { ...storedResourceOf(definition)!, version: version.name };
      const usual = { registry: this.#registry, store, ended: new AbortController().signal };
      this.#kinds.set(`${apiVersionOf(resource)} ${resource.kind}`, () =>
        customKind({ ...usual, resource, version, convert: (same) => same }),
      );
    }
  }
}

/** Returns the object that the server would store. */
async function prepare(
  kind: ServedKind,
  object: ApiObject,
  live: ApiObject | null,
  warn: (text: string) => void,
): Promise<ApiObject> {
  const { name = '' } = object.metadata;
  const namespace = kind.resource.namespaced ? object.metadata.namespace || 'default' : '';
  const options = {
    dryRun: true,
    isAccounted: true,
    fieldManager: user.name,
    user,
    admission: noAdmission,
    warn,
  };
  if (live === null)
    return (await prepareObject(kind, namespace, name, object, options, realDependencies, new Set())).object;
  const request = { ...options, namespace, name, subresource: '', change: () => object as JsonObject };
  return (await decideUpdate(kind, request, live, realDependencies, new Set())).wanted;
}

/** The cluster uses server-side apply, which refuses more than a creation does, such as a repeated port. */
function refusalsOfApply({ managed }: ServedKind, object: ApiObject): readonly Refusal[] {
  try {
    checkApplied(managed.shape, object as JsonObject);
    return [];
  } catch (error) {
    if (!(error instanceof ManagedFieldsError)) throw error;
    const [, field = '', reason = error.message] = /^\.(\S+): (.*)/s.exec(error.message) ?? [];
    return [{ field, message: error.code === 'duplicate' ? `${reason}: keep only one` : reason }];
  }
}

function refusalsIn(error: ApiError): readonly Refusal[] {
  const [, field = '', message = error.message] =
    /cannot be handled as a \w+: (\S+): (.*)/s.exec(error.message) ?? [];
  const causes = error.details?.causes ?? [{ field, message }];
  // Each site can have its own range of Service addresses.
  return causes
    .map((one) => ({ field: one.field ?? '', message: one.message ?? '' }))
    .filter((one) => !one.message.includes('The range of valid IPs'));
}
