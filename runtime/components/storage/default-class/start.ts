/**
 * Starts the component that gives new claims their class at a site that can fail over. It enables the addon
 * `storage` for the first such claim, so a site without claims loads none of the addon's code.
 */
import { askAgent } from '../../../admin/client.ts';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { repeat } from '../../../base/repeat.ts';
import { awaitsClass, choiceAnnotation } from '../../../kubernetes/api/objects/class-marks.ts';
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { PersistentVolumeClaim } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import type { ComponentContext, RunningComponent, Server } from '../../component.ts';
import { componentClient } from '../../runner/rights.ts';
import type { ClassChooser } from './choose-classes.ts';
import { mayReplicate } from './may-replicate.ts';

const roundMilliseconds = 1_000;

export function start(context: ComponentContext): RunningComponent {
  const client = clientOf(context.server);
  return {
    lead: (term, tracked) => lead(context, term, clientOf(tracked)),
    clusterProblems: async () => {
      if (!mayReplicate(context)) return [];
      const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '' });
      return items.flatMap(problemsOf);
    },
  };
}

function lead({ config, members }: ComponentContext, term: ControllerContext, client: ApiClient): void {
  const open = async (): Promise<ClassChooser> =>
    new (await import('./choose-classes.ts')).ClassChooser(term, {
      client,
      members: members.known,
      settings: () => ({ expect: config().cluster.expect, isEnabled: config().addons.storage?.enabled }),
      enableAddon: () =>
        askAgent(config().admin.socket, 'settings', {
          action: 'merge',
          key: 'addons.storage',
          value: { enabled: true },
        }),
    });
  const claims = term.informers.of(resources.persistentVolumeClaims);
  let chooser: ClassChooser | null = null;
  void repeat(
    { ...term, everyMilliseconds: 60_000, watches: [claims], failure: 'a PVC has no class yet' },
    async () => {
      if (!claims.lister.all().some(awaitsClass)) return undefined;
      chooser ??= await open();
      await chooser.round();
      return roundMilliseconds;
    },
  );
}

export function problemsOf(claim: ObjectLike<PersistentVolumeClaim>): readonly Problem[] {
  const isMarked = claim.metadata.annotations?.[choiceAnnotation] === 'no-room';
  if (!isMarked || claim.spec?.storageClassName !== 'local') return [];
  const [key, size] = [keyOf(claim), claim.spec.resources?.requests?.storage];
  return [
    problemOf('VolumeNotReplicated', `PersistentVolumeClaim ${key}`, {
      title: `The data of the PVC ${key} is not highly available, because no two machines offered room for ${size}.`,
      advice: `Free space or add a disk, and then run: trivet volumes move ${key} --to-class replicated`,
    }),
  ];
}

function clientOf(server: Server): ApiClient {
  return componentClient(server, 'trivet-default-class/1');
}
