/**
 * Starts the component that does the work of the addon `storage`. It outlasts the addon on nodes that have
 * copies, because a writer without its arbiter would freeze at the next broken link.
 */

import { isLocalNode } from '../../../base/local-node.ts';
import type { Problem } from '../../../base/problems/problem.ts';
import { problemIf, problemOf } from '../../../base/problems/problem.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { leftoverOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { recordOf, replicationOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { ComponentContext, RunningComponent } from '../../component.ts';
import { storageCalls } from '../calls.ts';
import { explainDifferences } from '../comparison.ts';
import { runVolumes } from '../leader/run-volumes.ts';
import { titleOf } from '../volume-object.ts';
import { hasPrograms, lacksDrbd, whyKernelWaits } from './kernel.ts';
import type { Replicas } from './replicas.ts';
import { runNode } from './run-node.ts';

export { rights } from '../rights.ts';

export const userAgent = 'trivet-storage/1';

declare module '../../component.ts' {
  interface UsableComponents {
    readonly 'replicated-volumes': RunningComponent & Required<Pick<RunningComponent, 'waitsFor'>>;
  }
}

export async function start(context: ComponentContext): Promise<RunningComponent> {
  const { config, client, serving, members } = context;
  const { node } = await context.use('containers');
  const { clusterId } = context.credentials();
  const settings = () => addonSettings(config(), 'storage');
  const known = () => (serving.obstacle === null ? members.known() : null);
  let replicas: Replicas | null = null;
  if (node !== null && hasPrograms())
    void runNode(context, node).then((started) => {
      replicas = started;
    });
  return {
    lead: (term) => runVolumes(term, { clusterId, members: known, settings }),
    waitsFor: () => {
      if (node === null || isLocalNode || replicas !== null) return null;
      return hasPrograms() ? (whyKernelWaits() ?? 'The network of pods is starting.') : lacksDrbd;
    },
    problems: () =>
      (replicas?.all() ?? []).flatMap((replica) => {
        const problem = replica.problem();
        const title = replica.actor.folder.read()?.title ?? replica.name;
        return problem === ''
          ? []
          : problemOf(
              'VolumeFault',
              `PersistentVolume ${replica.name}`,
              `The volume ${title} has a fault on this node. It is tried again: ${problem}`,
            );
      }),
    calls: storageCalls.serve({
      'replicas.checksums': async ({ volume, first, count }) => {
        const replica = replicas?.all().find(({ name }) => name === volume);
        if (replica === undefined) throw new Error('Its copy is not attached yet.');
        return { checksums: await replica.checksums(first, count) };
      },
    }),
    // The enabled addon reports them itself.
    clusterProblems: async () => (settings().enabled ? [] : readVolumeProblems(client)),
  };
}

const codeOfState = {
  unavailable: 'VolumeUnavailable',
  degraded: 'VolumeDegraded',
  syncing: 'VolumeDegraded',
  healthy: 'VolumeCannotGrow',
} as const;

export async function readVolumeProblems(client: ApiClient): Promise<readonly Problem[]> {
  const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
  return items.flatMap((volume) => {
    // The copy of a handover is no workload's data.
    if (leftoverOf(volume) === 'copy') return [];
    const { state = 'healthy', sentence } = replicationOf(volume) ?? {};
    const [subject, record] = [`PersistentVolume ${volume.metadata.name}`, recordOf(volume)];
    return [
      ...problemIf(codeOfState[state], subject, sentence),
      ...problemIf('VolumeCopiesDiffer', subject, record && explainDifferences(record, titleOf(volume))),
    ];
  });
}
