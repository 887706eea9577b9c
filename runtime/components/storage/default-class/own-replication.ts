/** Recognises the claims of applications that keep their data on several machines themselves. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { defineResource, resources } from '../../../kubernetes/client/object-ref.ts';

interface Replicating {
  readonly spec?: { readonly instances?: number; readonly replicas?: number };
}

/** These operators create pods without a StatefulSet. A label of each claim names its custom object. */
const operators = [
  {
    label: 'cnpg.io/cluster',
    of: defineResource<Replicating>('postgresql.cnpg.io', 'v1', 'clusters'),
    field: 'instances',
  },
  {
    label: 'strimzi.io/pool-name',
    of: defineResource<Replicating>('kafka.strimzi.io', 'v1beta2', 'kafkanodepools'),
    field: 'replicas',
  },
] as const;

export async function isReplicatedByApplication(client: ApiClient, claim: ApiObject): Promise<boolean> {
  const { namespace = '', name = '', labels = {} } = claim.metadata;
  const operator = operators.find(({ label }) => labels[label]);
  if (operator !== undefined) {
    const owner = await client.find({ ...operator.of, namespace, name: labels[operator.label] ?? '' });
    return (owner?.spec?.[operator.field] ?? 0) > 1;
  }
  const { items } = await client.list({ ...resources.statefulSets, namespace });
  const prefix = /^(.+)-\d+$/.exec(name)?.[1];
  return items.some(
    (set) =>
      (set.spec?.replicas ?? 0) > 1 &&
      set.spec?.volumeClaimTemplates?.some(
        (template) => `${template.metadata?.name ?? ''}-${set.metadata.name}` === prefix,
      ),
  );
}
