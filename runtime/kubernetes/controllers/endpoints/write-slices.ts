/**
 * Writes the EndpointSlices of one Service. Each slice has endpoints of one address family with the same
 * ports. Slices of other controllers are left alone. (k8s.io/endpointslice/reconciler.go) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type {
  Endpoint,
  EndpointPort,
  EndpointSlice,
} from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import type { Family } from './pod-endpoints.ts';

export interface SliceOwner {
  /**
   * The owner of the slices: the Service, or the Endpoints object of the same name. The slices are deleted
   * together with this object.
   */
  readonly object: ApiObject;
  /** The value of the label that names the controller of a slice. */
  readonly manager: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface ServingEndpoint {
  readonly ports: readonly EndpointPort[];
  readonly endpoint: Endpoint;
}

export const serviceLabel = 'kubernetes.io/service-name';
const managerLabel = 'endpointslice.kubernetes.io/managed-by';

/** Clients read a whole slice after each change, so slices must not be large. */
const maxEndpoints = 100;

/** The key of the Service that a slice belongs to; null if another controller manages the slice. */
export function serviceOfSlice({ metadata }: ApiObject, manager: string): string | null {
  const { namespace = '', labels = {} } = metadata;
  const name = labels[serviceLabel];
  return labels[managerLabel] === manager && name !== undefined ? `${namespace}/${name}` : null;
}

/**
 * @param wanted the endpoints of each address family that the Service has
 * @param slices at least the Service's slices
 */
export function planSliceWrites(
  owner: SliceOwner,
  wanted: ReadonlyMap<Family, readonly ServingEndpoint[]>,
  slices: readonly ApiObject[],
): readonly Write[] {
  const { namespace, name } = owner.object.metadata;
  const own = slices.filter((slice) => serviceOfSlice(slice, owner.manager) === `${namespace}/${name}`);
  const others = own.filter((slice) => !wanted.has(slice.addressType as Family));
  return [
    ...[...wanted].flatMap(([family, endpoints]) =>
      planFamily(
        owner,
        family,
        endpoints,
        own.filter((slice) => slice.addressType === family),
      ),
    ),
    ...others.map((slice) => removalOf(resources.endpointSlices, slice)),
  ];
}

interface Content {
  readonly ports: readonly EndpointPort[];
  readonly endpoints: readonly Endpoint[];
}

function planFamily(
  owner: SliceOwner,
  family: Family,
  wanted: readonly ServingEndpoint[],
  existing: readonly ObjectLike<EndpointSlice>[],
): readonly Write[] {
  const packed = [...Map.groupBy(wanted, ({ ports }) => keyOfPorts(ports))].flatMap(([key, group]) => {
    const slices = existing.filter((slice) => keyOfPorts(portsOf(slice)) === key);
    const before = slices.map((slice) => slice.endpoints ?? []);
    const endpoints = group.map(({ endpoint }) => endpoint);
    return packEndpoints(before, endpoints).map((own, index) => ({
      slice: slices[index] ?? null,
      content: { ports: group[0]?.ports ?? [], endpoints: own },
    }));
  });
  const filled = packed.filter(({ content }) => content.endpoints.length > 0);
  // A Service without pods has one empty slice, which shows that the control plane has seen the Service.
  const needed = filled.length > 0 ? filled : [{ slice: null, content: { ports: [], endpoints: [] } }];
  const unneeded = existing.filter((slice) => !needed.some((one) => one.slice === slice));
  // Reuse the slices that are no longer needed: write the new content into them. If they were deleted first,
  // clients would see the Service without endpoints for a moment.
  const writes = needed.flatMap(({ slice, content }) => {
    const used = slice ?? unneeded.shift();
    return used === undefined ? [creationOf(owner, family, content)] : updateOf(owner, used, content);
  });
  return [...writes, ...unneeded.map((slice) => removalOf(resources.endpointSlices, slice))];
}

function keyOfPorts(ports: readonly EndpointPort[]): string {
  const texts = ports.map(({ name = '', port, protocol = 'TCP', appProtocol = '' }) =>
    stringifyJson([name, port ?? 0, protocol, appProtocol]),
  );
  return texts.sort().join();
}

function portsOf(slice: ObjectLike<EndpointSlice>): readonly EndpointPort[] {
  return slice.ports ?? [];
}

function updateOf(owner: SliceOwner, slice: ApiObject, content: Content): readonly Write[] {
  const labels = labelsOf(owner);
  const isKept =
    isSame(content.endpoints, slice.endpoints ?? []) &&
    keyOfPorts(content.ports) === keyOfPorts(portsOf(slice)) &&
    isSame(labels, slice.metadata.labels ?? {});
  if (isKept) return [];
  const object = { ...slice, ...content, metadata: { ...slice.metadata, labels } };
  return [{ kind: 'update', of: resources.endpointSlices, object }];
}

function creationOf(owner: SliceOwner, addressType: Family, content: Content): Write {
  const { namespace = '', name = '' } = owner.object.metadata;
  const object: ApiObject = {
    kind: 'EndpointSlice',
    apiVersion: 'discovery.k8s.io/v1',
    metadata: {
      generateName: `${name}-`,
      namespace,
      labels: labelsOf(owner),
      ownerReferences: [referenceTo(owner.object)],
    },
    addressType,
    ...content,
  };
  return { kind: 'create', of: resources.endpointSlices, object };
}

function labelsOf({ object, manager, labels }: SliceOwner): Readonly<Record<string, string>> {
  return { ...labels, [serviceLabel]: object.metadata.name ?? '', [managerLabel]: manager };
}

type Endpoints = readonly Endpoint[];

/**
 * Distributes the endpoints of a Service over slices, so that a change rewrites few of them.
 * @param before the endpoints in each existing slice
 * @returns the new endpoints of each existing slice, and then those of new slices. A slice without endpoints
 * is not needed any more.
 */
function packEndpoints(before: readonly Endpoints[], wanted: Endpoints): readonly Endpoints[] {
  const left = new Map(wanted.map((endpoint) => [idOf(endpoint), endpoint]));
  const take = (ids: readonly string[]): Endpoints =>
    ids.flatMap((id) => {
      const endpoint = left.get(id);
      left.delete(id);
      return endpoint === undefined ? [] : [endpoint];
    });
  const packed = before.map((endpoints) => take(endpoints.map(idOf)));
  const positions = packed
    .map((kept, index) => ({ index, size: kept.length, isChanged: !isSame(kept, before[index]) }))
    .sort((a, b) => Number(b.isChanged) - Number(a.isChanged) || b.size - a.size);
  for (const { index, size, isChanged } of positions) {
    const room = maxEndpoints - size;
    // Add endpoints to an unchanged slice only if this avoids a new slice.
    if (left.size === 0 || (!isChanged && left.size > room)) continue;
    packed[index] = [...(packed[index] as Endpoints), ...take([...left.keys()].slice(0, room))];
  }
  while (left.size > 0) packed.push(take([...left.keys()].slice(0, maxEndpoints)));
  return packed;
}

/** Identifies an endpoint by its pod and address: a pod whose address has changed is a new endpoint. */
function idOf({ targetRef, addresses }: Endpoint): string {
  return `${targetRef?.uid} ${addresses[0]}`;
}
