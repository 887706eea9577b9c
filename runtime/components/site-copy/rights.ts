/** Reads the objects of the site, and selects those that a user may list, with the API's own RBAC code. */
import type { Store } from '../../datastore/store.ts';
import type {
  ApiObject,
  ClaimObject,
  Typed,
  VolumeObject,
} from '../../kubernetes/api/objects/object-bytes.ts';
import type { UserInfo } from '../../kubernetes/api/user.ts';
import { type Authorizer, allowMasters, anyOf } from '../../kubernetes/apiserver/authorization/authorizer.ts';
import { rbacAuthorizer } from '../../kubernetes/apiserver/authorization/rbac.ts';
import { createRbacIndex } from '../../kubernetes/apiserver/authorization/rbac-index.ts';
import { type Resource, resources } from '../../kubernetes/client/object-ref.ts';
import { maxObjects, type ObjectsByResource, readResources } from './stored-objects.ts';

export interface SiteCopy {
  readonly objects: ObjectsByResource;
  readonly authorizer: Authorizer;
}

const ruleResources = ['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings'];
const { deployments, statefulSets, daemonSets, cronJobs, jobs, pods, nodes, persistentVolumeClaims } =
  resources;
const shown = [deployments, statefulSets, daemonSets, cronJobs, jobs, pods, nodes, persistentVolumeClaims];

export const podMetrics: Resource = { group: 'metrics.k8s.io', version: 'v1beta1', resource: 'pods' };
export const nodeMetrics: Resource = { ...podMetrics, resource: 'nodes' };

/** @param more the names of further resources to read */
export async function readSiteCopy(
  store: Pick<Store, 'range'>,
  previous: SiteCopy | null,
  more: readonly string[] = [],
): Promise<SiteCopy> {
  const names = [...ruleResources, 'persistentvolumes', ...more, ...shown.map(({ resource }) => resource)];
  const objects = await readResources(store, names, previous?.objects);
  if (previous && ruleResources.every((name) => objects.get(name) === previous.objects.get(name)))
    return { ...previous, objects };
  const index = createRbacIndex();
  for (const name of ruleResources) for (const object of objects.get(name)?.values() ?? []) index.put(object);
  return { objects, authorizer: anyOf([allowMasters, rbacAuthorizer(index)]) };
}

/** One user's access to the copy. Without a copy, only operators have rights. */
export class Rights {
  readonly user: UserInfo;
  readonly #copy: SiteCopy | null;
  readonly #authorizer: Authorizer;

  constructor(user: UserInfo, copy: SiteCopy | null) {
    this.user = user;
    this.#copy = copy;
    this.#authorizer = copy?.authorizer ?? allowMasters;
  }

  get hasCopy(): boolean {
    return this.#copy !== null;
  }

  /** The resources that have too many objects to show them all. */
  get shortened(): readonly string[] {
    return [...(this.#copy?.objects ?? [])].flatMap(([name, { size }]) => (size >= maxObjects ? name : []));
  }

  /** Warnings, addons and updates can name objects of any namespace, so they have a right of their own. */
  get maySeeSystem(): boolean {
    return this.#authorizer({ kind: 'nonResource', user: this.user, verb: 'get', path: '/trivet/status' })
      .isAllowed;
  }

  get isRestricted(): boolean {
    return !this.maySeeSystem || !shown.every((resource) => this.mayList(resource));
  }

  /** Whether the user may see nothing at all. False while that is unknown. */
  get hasNone(): boolean {
    const bindings = this.#copy?.objects.get('rolebindings')?.values() ?? [];
    const namespaces = new Set(['', ...[...bindings].map(({ metadata }) => metadata.namespace ?? '')]);
    const maySee = (namespace: string) => shown.some((resource) => this.mayList(resource, namespace));
    return this.hasCopy && !this.maySeeSystem && ![...namespaces].some(maySee);
  }

  mayList(resource: Resource, namespace = ''): boolean {
    return this.#may({ ...resource, verb: 'list', subresource: '', namespace, name: '' });
  }

  mayReadLog(namespace: string, name: string): boolean {
    return this.#may({ ...pods, verb: 'get', subresource: 'log', namespace, name });
  }

  list<Type>(resource: Resource<Type>): readonly Typed<Type>[] {
    const all = this.#copy?.objects.get(resource.resource)?.values() ?? [];
    return [...Map.groupBy(all, ({ metadata }) => metadata.namespace ?? '')].flatMap(
      ([namespace, objects]) => (this.mayList(resource, namespace) ? (objects as Typed<Type>[]) : []),
    );
  }

  /** The right to a claim covers its volume. Naming the volume of another claim is not enough. */
  volumeOf(claim: ClaimObject): ApiObject | null {
    const key = `/registry/persistentvolumes/${claim.spec?.volumeName ?? ''}`;
    const volume: VolumeObject | null = this.#copy?.objects.get('persistentvolumes')?.get(key) ?? null;
    return (volume?.spec?.claimRef?.uid ?? '') === claim.metadata.uid ? volume : null;
  }

  #may(request: Resource & Record<'verb' | 'subresource' | 'namespace' | 'name', string>): boolean {
    return this.#authorizer({ ...request, kind: 'resource', user: this.user, fields: [] }).isAllowed;
  }
}
