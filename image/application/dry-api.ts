/** Runs the API server's own steps for a new object, without a datastore and without admission. */
import type { Store } from '../../runtime/datastore/store.ts';
import type { ApiObject } from '../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { JsonObject } from '../../runtime/kubernetes/api/schemas/protobuf/json-value.ts';
import { Registry } from '../../runtime/kubernetes/api/schemas/registry.ts';
import { ApiError } from '../../runtime/kubernetes/api/status.ts';
import {
  asDefinition,
  storedResourceOf,
} from '../../runtime/kubernetes/apiserver/custom-resources/definition.ts';
import { customKind } from '../../runtime/kubernetes/apiserver/custom-resources/served/custom-kind.ts';
import { noAdmission } from '../../runtime/kubernetes/apiserver/handlers/admission.ts';
import { prepareObject } from '../../runtime/kubernetes/apiserver/handlers/create.ts';
import { realDependencies } from '../../runtime/kubernetes/apiserver/handlers/dependencies.ts';
import { type ServedKind, serveKind } from '../../runtime/kubernetes/apiserver/handlers/served-kind.ts';
import { convertStored } from '../../runtime/kubernetes/apiserver/kinds/convert.ts';
import { strategyOf } from '../../runtime/kubernetes/apiserver/kinds/strategies.ts';
import { checkApplied } from '../../runtime/kubernetes/apiserver/managed-fields/check-applied.ts';
import { ManagedFieldsError } from '../../runtime/kubernetes/apiserver/managed-fields/managed-fields-error.ts';
import { apiVersionOf, builtInResources } from './api-kinds.ts';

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
    const key = `${object.apiVersion} ${object.kind}`;
    const known = this.#kinds.get(key);
    if (known === undefined) return null;
    const kind = typeof known === 'function' ? known() : known;
    this.#kinds.set(key, kind);
    const unknown = kind
      .unknownFields(object)
      .map((field) => ({ field, message: 'there is no such field: correct its name or indentation' }));
    const { name = '', namespace } = object.metadata;
    const options = {
      dryRun: true,
      isAccounted: true,
      fieldManager: user.name,
      user,
      admission: noAdmission,
      warn,
    };
    try {
      const prepared = await prepareObject(
        kind,
        namespace || 'default',
        name,
        object,
        options,
        realDependencies,
        new Set(),
      );
      if (kind.resource.group === 'apiextensions.k8s.io') this.#define(prepared.object);
      return unknown.length > 0 ? unknown : refusalsOfApply(kind, object);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return [...unknown, ...refusalsIn(error)];
    }
  }

  #define(object: ApiObject): void {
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
