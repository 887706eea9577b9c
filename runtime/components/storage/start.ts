/** Starts the addon `storage`. It serves the operator, and `node/start.ts` serves the volumes. */

import { isLocalNode } from '../../base/local-node.ts';
import { problemIf } from '../../base/problems/problem.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import { replicatedProvisioner } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import type { ComponentContext, NodeServices, RunningComponent } from '../component.ts';
import { acceptCopy } from './accept.ts';
import { storageCalls } from './calls.ts';
import { compareCopies } from './compare.ts';
import { methods } from './methods.ts';
import { clientOf, readVolumeProblems } from './node/start.ts';
import { offerOf, writeOffer } from './offer.ts';
import { ownClass } from './own-class.ts';

export { rights } from './rights.ts';

const classRef = { ...resources.storageClasses, namespace: '', name: 'replicated' };

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { use, server, serving, members, config, credentials } = context;
  const { waitsFor } = await use('replicated-volumes');
  const client = clientOf(server);
  return {
    waitsFor,
    details: () => [`StorageClass: replicated${isLocalNode ? ', with one copy on local nodes' : ''}`],
    methods: methods.serve({
      'volumes.accept': (params) => {
        const cluster = { id: credentials().clusterId, name: config().cluster.name };
        return acceptCopy(
          { client, cluster, members: serving.obstacle === null ? members.known() : null },
          params,
        );
      },
      'volumes.compare': (params) => {
        const probe = (node: string, volume: string) =>
          storageCalls.send(
            context,
            node,
            'replicas.checksums',
            { volume, first: 0, count: 0 },
            context.signal,
          );
        return compareCopies({ client, hasQuorum: serving.obstacle === null, probe }, params);
      },
    }),
    clusterProblems: async () => {
      const { provisioner = ownClass.provisioner } = (await client.find(classRef)) ?? {};
      const foreign = `The StorageClass replicated belongs to ${provisioner}: delete it, or create another class with the provisioner ${replicatedProvisioner}.`;
      return [
        ...problemIf('AddonMisconfigured', 'Addon storage', provisioner !== ownClass.provisioner && foreign),
        ...(await readVolumeProblems(client)),
      ];
    },
  };
}

/** Existing volumes keep working. They end with their claims. */
export async function cleanUp({ server }: NodeServices): Promise<void> {
  const client = clientOf(server);
  if ((await client.find(classRef))?.provisioner === ownClass.provisioner)
    await perform(client, { kind: 'remove', ref: classRef });
  for (const node of (await client.list({ ...resources.nodes, namespace: '' })).items)
    if (offerOf(node) !== null) await writeOffer(client, node.metadata.name ?? '', null);
}
