/** The controller for `plan-local-volume.ts`. The node's side is `node/volumes/keep-local-volumes.ts`. */
import type { ApiObject, ClaimObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { type EventText, eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { claimOf } from './find-volume.ts';
import { isLost, nodeOfVolume } from './local-state.ts';
import { explainLocalVolume, type ObservedLocalVolume, planLocalVolume } from './plan-local-volume.ts';

type Action = { readonly volume: ApiObject } | { readonly claim: ClaimObject; readonly event: EventText };

/** Events expire after an hour, and a loss must stay visible. */
const repeatMilliseconds = 1_800_000;

export function followLocalVolumes(context: ControllerContext): void {
  const { informers, clock, log } = context;
  const client = context.clientOf('persistent-volume-binder');
  const record = eventRecorder({ client, component: 'persistentvolume-controller', clock, log });
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const nodes = informers.of(resources.nodes);
  const hasNode = (name = '') => nodes.lister.get('', name) !== null;
  const keysOfNode = ({ metadata: { name } }: ApiObject) =>
    hasNode(name)
      ? []
      : volumes.lister
          .all()
          .filter((one) => nodeOfVolume(one) === name)
          .map(keyOf);
  runController<ObservedLocalVolume | null, Action>(
    {
      name: 'local volumes',
      sources: [
        volumes,
        {
          informer: claims,
          keysOf: (claim: ClaimObject) => [claim.spec?.volumeName ?? ''].filter(Boolean),
        },
        { informer: nodes, keysOf: keysOfNode },
      ],
      observe: (key) => {
        const volume = volumes.lister.byKey(key);
        if (volume === null) return null;
        const { namespace = '', name = '', uid } = claimOf(volume) ?? {};
        const claim = claims.lister.get(namespace, name);
        return {
          volume,
          claim: claim?.metadata.uid === uid ? claim : null,
          hasNode: hasNode(nodeOfVolume(volume)),
        };
      },
      plan: (observed) => (observed === null ? [] : actionsFor(observed)),
      act: async (action) => {
        if ('event' in action) await record(action.claim, action.event);
        else await client.update(resources.persistentVolumes, action.volume);
      },
      againAfter: (observed) => (observed !== null && isLost(observed.volume) ? repeatMilliseconds : null),
    },
    context,
  );
}

function actionsFor(observed: ObservedLocalVolume): readonly Action[] {
  const volume = planLocalVolume(observed);
  if (volume !== null) return [{ volume }];
  const { claim } = observed;
  const event = claim && explainLocalVolume(observed.volume, claim);
  return claim && event ? [{ claim, event }] : [];
}
