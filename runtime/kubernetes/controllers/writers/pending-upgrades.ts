/**
 * Finds out whether a hook has taken a claim from a workload whose new template is still to come. The hook
 * may be deleted by now, so the answer comes from the records of Helm and of Trivet's manifests.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { WithMetadata } from '../../api/objects/object-state.ts';
import { annotationOf } from '../../api/objects/object-state.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { titleOf } from './claim-use.ts';
import type { Neighbourhood } from './one-writer.ts';

/** On the inventory of a list of manifests. It has a line with the title of each such workload. */
export const stoppedAnnotation = 'trivet/stopped-writers';

export function stoppedIn(inventory: WithMetadata): readonly string[] {
  return annotationOf(inventory, stoppedAnnotation).match(/.+/g) ?? [];
}

/** Returns why the pod must not be created; null if it may. Reads the server, because a cache can lag. */
export async function explainPendingUpgrade(
  client: ApiClient,
  { workload, pod }: { readonly workload: ApiObject; readonly pod: ApiObject },
  around: Neighbourhood,
): Promise<string | null> {
  const { items } = await client.list({
    ...resources.configMaps,
    namespace: 'kube-system',
    labelSelector: 'applyset.kubernetes.io/id',
    metadataOnly: true,
  });
  const reason = 'It waits for its new version, because a hook has written to its PVC';
  if (items.flatMap(stoppedIn).includes(titleOf(workload))) return `${reason}.`;
  const release = workload.metadata.annotations?.['meta.helm.sh/release-name'] ?? '';
  if (release === '') return null;
  const { awaitsHelm } = await import('./helm-upgrades.ts');
  return (await awaitsHelm(client, { workload, pod }, around))
    ? `${reason}. If Helm has failed or was interrupted, repeat the upgrade. "helm rollback ${release}" gives the changed data to the old program.`
    : null;
}
