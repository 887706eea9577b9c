/** Removes the objects of the disabled addon. */
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import { grafanaObjects } from './grafana-access.ts';
import { copyNames, namespace, nodeLabel } from './names.ts';
import {
  accessObjects,
  configMapOf,
  keySecretOf,
  problemsOf,
  refOf,
  serviceOf,
} from './objects/shared-objects.ts';
import { labelWrite } from './own-node.ts';

export async function removeObjects(client: ApiClient, withData: boolean): Promise<void> {
  const data = [
    ...copyNames.map((name) => refIn(resources.persistentVolumeClaims, { namespace, name })),
    ...grafanaObjects.map(refOf),
  ];
  const refs = [
    ...copyNames.map((name) => refIn(resources.deployments, { namespace, name })),
    ...[serviceOf(''), configMapOf({}), problemsOf([]), keySecretOf(''), ...accessObjects].map(refOf),
    ...(withData ? data : []),
  ];
  for (const ref of refs) await perform(client, { kind: 'remove', ref });
  for (const { metadata } of (await client.list({ ...resources.nodes, namespace: '' })).items)
    if (metadata.labels?.[nodeLabel] !== undefined)
      await perform(client, labelWrite(metadata.name ?? '', null, null));
}
