/**
 * Finds the webhooks that a program has registered for itself, when an undo deletes that program's
 * Service. They would refuse the objects and pods of the good release.
 */
import { listAt, objectAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { formatKey } from './object-key.ts';
import type { Removal } from './plan-manifests.ts';

const group = 'admissionregistration.k8s.io';

export async function findOrphanedWebhooks(
  client: ApiClient,
  removals: readonly Removal[],
): Promise<readonly Removal[]> {
  const services = new Set(
    removals.filter(({ place }) => place.resource === 'services').map(({ key }) => key),
  );
  if (services.size === 0) return [];
  const losesService = (webhook: unknown): boolean => {
    const { namespace, name } = objectAt(webhook, 'clientConfig', 'service');
    return services.has(`Service ${namespace}/${name}`);
  };
  const found: Removal[] = [];
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
    const of = { group, version: 'v1', resource: `${kind.toLowerCase()}s`, namespace: '' };
    for (const object of (await client.list(of)).items) {
      const { name = '', uid = '', labels } = object.metadata;
      const webhooks = listAt(object, 'webhooks');
      if (labels?.[partOfLabel] === undefined && webhooks.length > 0 && webhooks.every(losesService))
        found.push({ key: formatKey({ ...of, kind, name }), place: { ...of, name }, uid });
    }
  }
  return found;
}
