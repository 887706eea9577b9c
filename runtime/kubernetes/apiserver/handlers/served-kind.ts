/** Defines a resource as the handlers see it: its schema and storage, and the rules of its kind. */
import { apiVersionOf } from '../../api/api-version.ts';
import type { NameRule } from '../../api/objects/name-rules.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { CodecError } from '../../api/schemas/protobuf/codec-error.ts';
import { Decoder } from '../../api/schemas/protobuf/decode.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { roundTrip } from '../../api/schemas/protobuf/round-trip.ts';
import type { ApiType, GroupVersionKind, Registry } from '../../api/schemas/registry.ts';
import { unknownFields } from '../../api/schemas/unknown-fields.ts';
import { ApiError, type FieldError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import type { FieldRules } from '../fields/select-fields.ts';
import { fieldRulesOf } from '../fields/select-fields.ts';
import type { ManagedKind } from '../managed-fields/managed-fields.ts';
import { shapeOf } from '../managed-fields/shape.ts';
import type { Resource } from '../resources/resource.ts';
import { type Conversion, ObjectStore } from '../storage/object-store.ts';
import { sharedLeases } from '../storage/shared-leases.ts';
import type { Printer } from '../tables/printer.ts';
import { printerOf } from '../tables/printers.ts';

/**
 * The rules of a kind, in addition to those that apply to all objects. The functions are pure, and get
 * normalized objects (see `ServedKind.normalize`). A write first fills in defaults, then prepares the object,
 * then checks it. (k8s.io/apiserver/pkg/registry/rest: create.go, update.go)
 */
export interface Strategy<T = ApiObject> {
  readonly name: NameRule;
  /**
   * Whether `metadata.generation` rises when the desired state changes, and when the object is marked as
   * deleted. The desired state is everything but the metadata and, if `hasStatus` is true, the status.
   */
  readonly countsGenerations: boolean;
  /**
   * Whether the kind has the subresource `status`. If true, an update of the object itself keeps the old
   * status.
   */
  readonly hasStatus: boolean;
  /**
   * Fields that a write cannot set, by subresource ('' for the object itself). The writer does not own them.
   */
  readonly resets?: Readonly<Record<string, readonly string[]>>;
  /** Whether a client may set the status when it creates an object. */
  readonly takesFirstStatus?: boolean;
  /** Whether a PUT must name the resource version that it changes. */
  readonly needsVersion?: boolean;
  /**
   * Dependents are orphaned, unless the delete request or the object's finalizers say otherwise.
   * (DefaultGarbageCollectionPolicy)
   */
  readonly orphansDependents?: true;
  /** A warning for every answer. */
  readonly deprecation?: string;
  /** Whether a PUT creates the object if there is none. */
  readonly createsOnUpdate?: boolean;
  /** Objects expire this many seconds after their last change, or up to a minute later. Default: never. */
  readonly livesSeconds?: number;
  /** Fills in the API's defaults for fields that the client left out. Called for every write. */
  readonly setDefaults?: (object: T) => T;
  /**
   * Adds constant fields that clients see, but that the protobuf schema lacks. They are never stored.
   */
  readonly addConstants?: (object: T) => T;
  /**
   * Sets the fields of a new object that the server decides, such as its first status.
   * @param sent the object as the client sent it, without defaults
   */
  readonly prepareCreate?: (object: T, sent: T) => T;
  /** Changes an updated object: for example, restores the fields that an update cannot change. */
  readonly prepareUpdate?: (next: T, old: T) => T;
  readonly prepareStatusUpdate?: (next: T, old: T) => T;
  /**
   * Sets the fields that depend on the writer or the time.
   * @param old null if the object is being created
   */
  readonly stamp?: (next: T, old: T | null, writer: Writer) => T;
  /**
   * Allocates unique values for the fields that were left out.
   * @param random from 0 to 1
   * @param free claims that an earlier attempt chose and that are still unused. They are tried first.
   */
  readonly allocate?: (object: T, random: () => number, free: ReadonlySet<string>) => T;
  /**
   * The claims of an object: values that no other object may have at the same time. The store refuses a write
   * whose claims are taken. `allocate` then chooses other values, unless the client explicitly asked for a
   * taken value.
   */
  readonly claimsOf?: (object: T) => readonly string[];
  /** The error to return if another object already holds a claim that the client asked for. */
  readonly claimError?: (object: T, claim: string) => FieldError;
  /** Called for new and updated objects, but not for writes to `status` or to one of the `parts`. */
  readonly check?: (object: T) => readonly FieldError[];
  /** Further checks for new objects. */
  readonly checkCreate?: (object: T) => readonly FieldError[];
  /** Further checks for updates, for example of immutable fields. */
  readonly checkUpdate?: (next: T, old: T) => readonly FieldError[];
  readonly checkStatusUpdate?: (next: T, old: T) => readonly FieldError[];
  /**
   * The grace period of a deletion in seconds; 0 for none.
   * @param wished the grace period that the client asked for; null if it named none
   */
  readonly graceSeconds?: (object: T, wished: number | null) => number;
  /** Changes further fields when a deletion marks the object instead of removing it. */
  readonly markDeleted?: (object: T) => T;
  /**
   * Whether a deleted object must stay for now, even if it has neither `metadata.finalizers` nor a grace
   * period.
   */
  readonly isHeld?: (object: T) => boolean;
  /**
   * The parts that have subresources of their own, such as `approval`. `status` and `scale` are not listed,
   * because they work in the same way for all kinds.
   */
  readonly parts?: Readonly<Record<string, Part>>;
  /**
   * Whether finalizers may have names without a domain. The kube-apiserver requires a domain only for kinds
   * whose metadata is checked by `pkg/apis/core/validation`.
   */
  readonly takesPlainFinalizers?: true;
  /**
   * Texts for the `Warning` headers.
   * @param old null if the object is being created
   */
  readonly warn?: (object: T, old: T | null) => readonly string[];
}

export interface Writer {
  readonly user: UserInfo;
  /** As `metav1.Time`. */
  readonly now: string;
  /** '' for the object itself. */
  readonly subresource: string;
}

/** A part of an object that is written through a subresource of its own. */
export interface Part {
  /** Returns the old object, with this part taken from the sent object. */
  readonly take: (sent: ApiObject, old: ApiObject) => ApiObject;
  /** Whether labels, annotations and other metadata can be written with the part. */
  readonly takesMetadata?: true;
  /** The paths of the fields that a write can set. Default: all but those in `resets`. */
  readonly writesOnly?: readonly string[];
  readonly check?: (next: ApiObject, old: ApiObject) => readonly FieldError[];
}

export interface ServedKind {
  readonly resource: Resource;
  readonly strategy: Strategy;
  readonly objects: ObjectStore;
  /** Null if objects are stored in the form that is served. */
  readonly conversion: Conversion | null;
  /** Null for custom resources, which have a schema of their own and no protobuf. */
  readonly type: ApiType | null;
  /** The paths of unknown fields in a body or a patched object, for field validation. */
  readonly unknownFields: (object: unknown) => readonly string[];
  readonly managed: ManagedKind;
  readonly apiVersion: string;
  readonly printer: Printer;
  readonly fieldRules: FieldRules;
  /**
   * Reads and writes the number of replicas of a custom resource. Null if its definition has no `scale`. Also
   * null for built-in kinds, whose `scale` is served by `runtime/kubernetes/apiserver/subresources/all.ts`.
   */
  readonly scale: ScaleView | null;
  /** The warning that every answer carries if the version is deprecated. */
  readonly notice: string | null;
  /**
   * Aborted when the kind is no longer served in this form; its watches then end, and clients start new ones.
   * Null for built-in kinds, which are always served in the same form.
   */
  readonly ended: AbortSignal | null;
  /**
   * Gives an object the form in which kube-apiserver returns it: fields in the order of the schema, empty
   * structs present, unknown fields removed. Throws `ApiError` if a value has the wrong type.
   */
  readonly normalize: (object: ApiObject) => ApiObject;
}

export interface ScaleView {
  readonly read: (object: ApiObject) => ApiObject;
  /** @throws ApiError */
  readonly write: (object: ApiObject, scale: ApiObject) => ApiObject;
}

export interface ServedKindOptions {
  readonly registry: Registry;
  readonly resource: Resource;
  readonly strategy: Strategy;
  readonly store: ConstructorParameters<typeof ObjectStore>[0]['store'];
  /** Converts an object to another version. */
  readonly convert: (object: ApiObject, to: GroupVersionKind) => ApiObject;
}

/** Throws `Error` if the resource is not stored or has no schema, which is a fault of this program. */
export function serveKind(options: ServedKindOptions): ServedKind {
  const { registry, resource, strategy, store } = options;
  const { group, version, kind, storage } = resource;
  const type = registry.kind({ group, version, kind });
  if (storage === null || type === null)
    throw new Error(`${resource.resource} is not stored, or has no schema`);
  const apiVersion = apiVersionOf({ group, version });
  const zero = { kind, apiVersion, ...new Decoder(registry).message(type, Buffer.alloc(0)) };
  const toStored = (object: ApiObject): ApiObject => options.convert(object, storage.kind);
  const ofVersions = conversionOf(options, storage.kind);
  const conversion = ofVersions ?? conversionOfConstants(options);
  const { deprecation, addConstants = (same) => same } = strategy;
  return {
    resource,
    strategy,
    type,
    apiVersion,
    conversion,
    scale: null,
    notice: deprecation ?? null,
    ended: null,
    printer: printerOfStored(printerOf(resource), ofVersions === null ? null : toStored),
    fieldRules: fieldRulesOf(resource),
    unknownFields: (object) => unknownFields(type, object),
    objects: new ObjectStore({
      store,
      prefix: storage.prefix,
      claimsOf: strategy.claimsOf,
      conversion,
      leaseOf: strategy.livesSeconds === undefined ? undefined : sharedLeases(store, strategy.livesSeconds),
    }),
    managed: { shape: shapeOf(type), zero, apiVersion },
    normalize: (object) => addConstants(normalizeObject(registry, object)),
  };
}

/** Table columns read fields of the storage version, so objects of other versions are converted first. */
function printerOfStored(printer: Printer, toStored: ((object: ApiObject) => ApiObject) | null): Printer {
  if (toStored === null) return printer;
  return {
    ...printer,
    cells: (object, nowMilliseconds) => printer.cells(toStored(object as ApiObject), nowMilliseconds),
  };
}

function conversionOf(
  { resource: { group, version, kind }, convert }: ServedKindOptions,
  stored: GroupVersionKind,
): Conversion | null {
  if (stored.group === group && stored.version === version) return null;
  return {
    toServed: (objects) => objects.map((object) => convert(object, { group, version, kind })),
    toStored: (object) => convert(object, stored),
  };
}

function conversionOfConstants({
  registry,
  strategy: { addConstants },
}: ServedKindOptions): Conversion | null {
  if (addConstants === undefined) return null;
  return {
    toServed: (objects) => objects.map(addConstants),
    toStored: (object) => normalizeObject(registry, object),
  };
}

/**
 * See `ServedKind.normalize`.
 * @throws ApiError (400) if a value has the wrong type
 */
export function normalizeObject(registry: Registry, object: ApiObject): ApiObject {
  try {
    return roundTrip(registry, object as JsonObject) as ApiObject;
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    const { kind, apiVersion } = object;
    const version = apiVersion.slice(apiVersion.indexOf('/') + 1);
    throw new ApiError(
      'BadRequest',
      `${kind} in version "${version}" cannot be handled as a ${kind}: ${error.message}`,
    );
  }
}

/**
 * Applies a function of the kind and normalizes the result. If the kind has no such function (`change` is
 * undefined), returns the same object.
 */
export function normalized(
  kind: ServedKind,
  change: ((object: ApiObject) => ApiObject) | undefined,
  object: ApiObject,
): ApiObject {
  return change === undefined ? object : kind.normalize(change(object));
}

/**
 * The key of an object below the prefix of its resource: `NAMESPACE/NAME`, or `NAME` if it is cluster-scoped.
 */
export function storageKeyOf({ resource }: ServedKind, namespace: string, name: string): string {
  return resource.namespaced ? `${namespace}/${name}` : name;
}

/** Throws `Error` if the kind has no schema, which is a fault of this program. */
export function schemaOf(registry: Registry, kind: GroupVersionKind): ApiType {
  const type = registry.kind(kind);
  if (type === null) throw new Error(`there is no schema of ${kind.kind}`);
  return type;
}
