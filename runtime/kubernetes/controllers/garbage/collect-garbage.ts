/**
 * The garbage collector. It deletes objects whose owners are all deleted, completes foreground deletions, and
 * removes owner references from dependents that are to be orphaned.
 */
import { repeat } from '../../../base/repeat.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import type { WorkQueue } from '../../client/machinery/work-queue.ts';
import { type ObjectRef, refIn } from '../../client/object-ref.ts';
import { perform } from '../../client/writes.ts';
import { type Monitors, openMonitors } from './monitors.ts';
import {
  foreground,
  isMeant,
  needsCheck,
  type OwnerGraph,
  ownerGraph,
  ownersOf,
  waitsFor,
} from './owner-graph.ts';
import { type ObservedItem, type OwnerState, planCollection } from './plan-collection.ts';

const discoveryMilliseconds = 30_000;
/**
 * The delay before a dependent is checked again if its owner exists on the server, but not yet in the
 * informers. A timer is needed because the owner may be deleted before an informer sees it, and no event
 * would then trigger the check.
 */
const unseenOwnerMilliseconds = 5_000;

interface Observed {
  /** null if there is nothing to decide */
  readonly item: ObservedItem | null;
  readonly hasUnseenOwner: boolean;
}

/** Above this number of owners, the oldest one is forgotten. */
const maxKnownOwners = 500;

export function runGarbageCollection(context: ControllerContext): void {
  const client = context.clientOf('generic-garbage-collector');
  const graph = ownerGraph();
  const monitors = openMonitors({ ...context, client }, (of, { old, next }) => {
    const uids = next === null ? graph.remove(old?.metadata.uid ?? '') : graph.put({ of, object: next });
    for (const uid of uids) queue.add(uid);
  });
  const look = looker(client, graph, monitors);
  const queue: WorkQueue = runController<Observed, ReturnType<typeof planCollection>[number]>(
    {
      name: 'garbage',
      workers: 20,
      observe: async (uid) => {
        // The graph has all dependents of an object only after all informers have synced.
        await monitors.synced();
        return await look(uid);
      },
      plan: ({ item }) => (item === null ? [] : planCollection(item)),
      act: async (action) => {
        if (action.kind !== 'look') await perform(client, action);
        else for (const uid of action.uids) queue.add(uid);
      },
      againAfter: ({ hasUnseenOwner }) => (hasUnseenOwner ? unseenOwnerMilliseconds : null),
    },
    context,
  );
  void keepDiscovering(context, monitors);
}

async function keepDiscovering({ clock, log, signal }: ControllerContext, monitors: Monitors): Promise<void> {
  const failure = 'could not read the resources of the API';
  await repeat({ clock, log, signal, everyMilliseconds: 1_000, failure }, () =>
    monitors.discover().then(() => discoveryMilliseconds),
  );
}

const nothing: Observed = { item: null, hasUnseenOwner: false };

function looker(client: ApiClient, graph: OwnerGraph, monitors: Monitors) {
  /**
   * The owners that do not exist, so that the server is not asked for the same owner again for each of its
   * dependents. UIDs are never reused, so an entry never becomes wrong.
   */
  const absent = new Set<string>();
  return async (uid: string): Promise<Observed> => {
    const node = graph.node(uid);
    if (node === null || !needsCheck(node, graph.node)) return nothing;
    // Until all informers have synced, the graph lacks some dependents. Acting now would treat the missing
    // dependents as already deleted, or would cause them to be deleted instead of orphaned.
    if (isDeleted(node.object) && !monitors.isComplete()) {
      throw new ApiError('ServiceUnavailable', 'not all dependents are known yet');
    }
    const live = await client.find(refIn(node.of, node.object.metadata));
    const references = live === null ? [] : ownersOf(live);
    const owners: OwnerState[] = [];
    let hasUnseenOwner = false;
    for (const reference of references) {
      const owner = await lookUp(reference, live as ApiObject);
      owners.push({ reference, state: owner.state });
      hasUnseenOwner ||= owner.isUnseen;
    }
    return { item: { node, live, owners, dependents: graph.dependents(uid) }, hasUnseenOwner };
  };

  async function lookUp(
    reference: OwnerReference,
    dependent: ApiObject,
  ): Promise<{ readonly state: OwnerState['state']; readonly isUnseen: boolean }> {
    const seen = graph.node(reference.uid ?? '');
    // If the graph contains the owner, its deletion will lead to another check of the dependent.
    if (seen !== null && isMeant(reference, seen, dependent))
      return { state: stateOf(seen.object), isUnseen: false };
    const { namespace = '' } = dependent.metadata;
    const { apiVersion = '', kind = '', name = '', uid = '' } = reference;
    const of = monitors.resourceOf(apiVersion, kind);
    // The kind may be new. The error leads to another try later, and nothing is deleted until then.
    if (of === null)
      throw new ApiError('NotFound', `no matches for kind "${kind}" in version "${apiVersion}"`);
    if (of.namespaced && namespace === '') return { state: 'impossible', isUnseen: false };
    const ref = refIn(of, { namespace: of.namespaced ? namespace : '', name });
    if (absent.has(keyOf(ref, uid))) return { state: 'gone', isUnseen: false };
    const owner = await client.find(ref);
    if (owner !== null && owner.metadata.uid === uid) return { state: stateOf(owner), isUnseen: true };
    const [oldest = ''] = absent.add(keyOf(ref, uid));
    if (absent.size > maxKnownOwners) absent.delete(oldest);
    return { state: 'gone', isUnseen: false };
  }
}

function stateOf(owner: ApiObject): 'there' | 'waiting' {
  return waitsFor(owner, foreground) ? 'waiting' : 'there';
}

/**
 * Returns the key of an owner. It includes the owner's place, because a reference can have the right UID and
 * a wrong name.
 */
function keyOf({ group, version, resource, namespace, name }: ObjectRef, uid: string): string {
  return [group, version, resource, namespace, name, uid].join('/');
}
