/** Empties namespaces that are being deleted, and then removes their finalizers. */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { discoverResources } from '../../client/discover.ts';
import { runController } from '../../client/machinery/controller.ts';
import { keyOf, type ResourceName, resources } from '../../client/object-ref.ts';
import {
  type Content,
  type NamespaceAction,
  nextLookMilliseconds,
  type ObservedNamespace,
  planNamespaceDeletion,
} from './plan-deletion.ts';

/** The maximum number of objects that are read for each resource. Any others are only counted. */
const maxListedItems = 500;

export function runNamespaceDeletion(context: ControllerContext): void {
  const { clock } = context;
  const client = context.clientOf('namespace-controller');
  const namespaces = context.informers.of(resources.namespaces);
  const failures = new Map<string, string>();
  runController(
    {
      name: 'namespaces',
      workers: 4,
      sources: [{ informer: namespaces, keysOf: (object) => (isDeleted(object) ? [keyOf(object)] : []) }],
      observe: (key) => observe(client, namespaces.lister.byKey(key), failures, timeOf(clock.wallNow())),
      plan: planNamespaceDeletion,
      act: (action) => act(client, action, failures),
      againAfter: (observed) => nextLookMilliseconds(observed, clock.wallNow()),
    },
    context,
  );
}

async function observe(
  client: ApiClient,
  namespace: ApiObject | null,
  failures: Map<string, string>,
  now: string,
): Promise<ObservedNamespace> {
  if (namespace === null || !isDeleted(namespace)) return { namespace, contents: [], stale: [], now };
  const { name = '' } = namespace.metadata;
  const contents: Content[] = [];
  const found = await discoverResources(client);
  for (const resource of found.resources) {
    const { verbs, namespaced, isPreferred } = resource;
    if (!namespaced || !isPreferred || !verbs.includes('delete') || !verbs.includes('list')) continue;
    const { group, version, resource: plural } = resource;
    const of: ResourceName = { group, version, resource: plural };
    const content = await contentOf(client, of, name);
    const isDone = content === null || (content.failure === '' && content.items.every(isDeleted));
    if (isDone) failures.delete(indexKeyOf(of, name));
    if (content === null) continue;
    contents.push({ ...content, failure: content.failure || (failures.get(indexKeyOf(of, name)) ?? '') });
  }
  return { namespace, contents, stale: found.stale, now };
}

/**
 * Lists the objects of one resource in the namespace; null if there are none. If they cannot be listed,
 * returns the reason: the namespace then has to wait, but its other objects are still deleted.
 */
async function contentOf(client: ApiClient, of: ResourceName, namespace: string): Promise<Content | null> {
  try {
    const list = await client.list({ ...of, namespace, metadataOnly: true }, { limit: maxListedItems });
    const count = list.items.length + list.remaining;
    return count === 0 ? null : { of, items: list.items, count, failure: '' };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // NotFound: the resource's definition was deleted meanwhile, together with its objects.
    return error.reason === 'NotFound' ? null : { of, items: [], count: 0, failure: error.message };
  }
}

async function act(client: ApiClient, action: NamespaceAction, failures: Map<string, string>): Promise<void> {
  if (action.kind !== 'removeAll') {
    await client.update(resources.namespaces, action.object, action.kind);
    return;
  }
  const { of, namespace } = action;
  const ref = indexKeyOf(of, namespace);
  failures.delete(ref);
  try {
    await client.removeAll({ ...of, namespace });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // Objects of other resources are still deleted, and the namespace's status shows the failure.
    failures.set(ref, error.message);
  }
}

function indexKeyOf({ group, resource }: ResourceName, namespace: string): string {
  return `${namespace}/${group}/${resource}`;
}
