/**
 * Keeps the garbage collector from deleting claims, volumes and namespaces together with a pruned object that
 * owns them, directly or through others. They get the namespace `kube-system` as a further owner.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { PartialObjectMetadata } from '../../../kubernetes/api/schemas/generated/types/meta-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { discoverResources } from '../../../kubernetes/client/discover.ts';
import { type ResourceName, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { refOf } from '../objects/object-key.ts';
import { pruneAnnotation } from '../plan/plan-manifests.ts';

/**
 * @param pruned the UIDs of the objects that are about to be deleted
 * @param isUndo for an undo or a trial: also keep Secrets and definitions, and ignore `pruneAnnotation`
 */
export async function spareData(
  client: ApiClient,
  pruned: ReadonlySet<string>,
  isUndo = false,
): Promise<void> {
  const dependsOnPruned = await ownerSearch(client, pruned);
  const kinds = [resources.persistentVolumeClaims, resources.persistentVolumes, resources.namespaces];
  for (const kind of isUndo ? [...kinds, resources.secrets, resources.customResourceDefinitions] : kinds)
    for (const object of (
      await client.list<PartialObjectMetadata>({
        ...(kind as ResourceName),
        namespace: '',
        metadataOnly: true,
      })
    ).items) {
      const mayGo = !isUndo && object.metadata.annotations?.[pruneAnnotation] === 'true';
      if (mayGo || !(await dependsOnPruned(object))) continue;
      const { name, uid } = (await client.get(refIn(resources.namespaces, { name: 'kube-system' }))).metadata;
      const body = { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Namespace', name, uid }] } };
      await client.patch(refIn<unknown>(kind, object.metadata), { kind: 'strategic', body });
    }
}

async function ownerSearch(client: ApiClient, pruned: ReadonlySet<string>) {
  const { resources: served } = await discoverResources(client);
  const search = async ({ metadata }: ApiObject, seen = new Set<string>()): Promise<boolean> => {
    for (const { apiVersion, kind, name, uid } of metadata.ownerReferences ?? []) {
      // The claim of an ephemeral volume is meant to end with its pod.
      if (seen.has(uid) || (kind === 'Pod' && apiVersion === 'v1')) continue;
      if (pruned.has(uid)) return true;
      const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
      const resource = served.find((one) => one.group === group && one.kind === kind);
      // Anybody can name an owner that cannot exist, and that must not stop the pruning.
      const canExist = resource?.verbs.includes('get') && !/[/%]|^\.\.?$/.test(name);
      const owner = resource && canExist && (await client.find(refOf(resource, { ...metadata, name })));
      if (owner && (await search(owner, seen.add(uid)))) return true;
    }
    return false;
  };
  return search;
}
