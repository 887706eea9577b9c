/** How policies and addons follow further resources. The node's local copy implements this. */
import type { Typed } from '../api/objects/object-bytes.ts';
import type { Informer } from '../client/machinery/informer.ts';
import type { Resource } from '../client/object-ref.ts';

export interface FollowOptions<Type> {
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
  /**
   * Returns the fields that the caller needs. The others then cost no memory, and their changes are not
   * written to disk. Kind, name, namespace, UID and resource version always stay.
   */
  readonly trim?: (object: Typed<Type>) => Partial<Typed<Type>>;
  /** If nothing was ever recorded under this name, wait for the API, instead of showing no objects. */
  readonly needsRecords?: boolean;
  /** Record only the objects that `select` names. */
  readonly isSelective?: boolean;
}

export interface FurtherResources {
  /**
   * Opens an informer for all namespaces, until the signal aborts. Without a quorum, it syncs with the
   * objects that were last recorded under `name`; these have no resource version. A custom resource without a
   * definition counts as empty.
   * @param name unique among the open informers, such as `ingress-secrets`
   */
  readonly follow: <Type>(
    name: string,
    resource: Resource<Type>,
    options: FollowOptions<Type>,
    signal: AbortSignal,
  ) => Informer<Type>;
  /** Sets the keys of the objects that a selective informer records. */
  readonly select: (name: string, keys: ReadonlySet<string>) => void;
  /** Removes the records of this name. Stop its informer first. */
  readonly forget: (name: string) => void;
}
