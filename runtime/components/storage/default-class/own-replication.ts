/** Recognises the claims of applications that keep their data on several machines themselves. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, numberAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';

/** These operators create pods without a StatefulSet. A label of each claim names its custom object. */
const operators = [
  {
    label: 'cnpg.io/cluster',
    of: { group: 'postgresql.cnpg.io', version: 'v1', resource: 'clusters' },
    field: 'instances',
  },
  {
    label: 'strimzi.io/pool-name',
    of: { group: 'kafka.strimzi.io', version: 'v1beta2', resource: 'kafkanodepools' },
    field: 'replicas',
  },
] as const;

export async function isReplicatedByApplication(client: ApiClient, claim: ApiObject): Promise<boolean> {
  const { namespace = '', name = '', labels = {} } = claim.metadata;
  const operator = operators.find(({ label }) => labels[label]);
  if (operator !== undefined) {
    const owner = await client.find({ ...operator.of, namespace, name: labels[operator.label] ?? '' });
    return numberAt(owner, 'spec', operator.field) > 1;
  }
  const { items } = await client.list({ ...resources.statefulSets, namespace });
  const prefix = /^(.+)-\d+$/.exec(name)?.[1];
  return items.some(
    (set) =>
      numberAt(set, 'spec', 'replicas') > 1 &&
      listAt(set, 'spec', 'volumeClaimTemplates').some(
        (template) => `${stringAt(template, 'metadata', 'name')}-${set.metadata.name}` === prefix,
      ),
  );
}
