/** Lets pods follow their devices to another machine, reports missing ones, and lists what is plugged in. */
import { repeat } from '../../base/repeat.ts';
import { deviceLabel, deviceNamespace, readDeviceObject } from '../../config/devices-schema.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { perform, removalOf } from '../../kubernetes/client/writes.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { componentClient } from '../runner/rights.ts';
import { deviceCalls } from './calls.ts';
import { methods } from './methods.ts';
import { deviceProblems, findStranded, findUnplaced, hasUnevenDevices, mayFollow } from './plan-moves.ts';

const userAgent = 'trivet-devices/1';
const roundMilliseconds = 5_000;

export function start(context: ComponentContext): RunningComponent {
  const client = componentClient(context.server, userAgent);
  const definitions = () => context.runningNode()?.deviceDefinitions() ?? new Map();
  const listing = () => import('./list-devices.ts');
  return {
    lead: (term, server) => followDevices(term, componentClient(server, userAgent)),
    calls: deviceCalls.serve({ 'devices.list': async () => (await listing()).listOwn(definitions()) }),
    methods: methods.serve({
      'devices.list': async () => (await listing()).listSite(context, definitions()),
    }),
    clusterProblems: async () => {
      const defined = await client.list({
        ...resources.configMaps,
        namespace: deviceNamespace,
        labelSelector: deviceLabel,
      });
      if (defined.items.length === 0) return [];
      const { items: nodes } = await client.list({ ...resources.nodes, namespace: '' });
      // The container of a stranded pod waits, so the pod is not ready, whatever its phase.
      const pods = hasUnevenDevices(nodes) ? await client.list({ ...resources.pods, namespace: '' }) : null;
      return deviceProblems(
        defined.items.map(readDeviceObject),
        nodes,
        [findStranded, findUnplaced].flatMap((find) => find(pods?.items ?? [], nodes)),
      );
    },
  };
}

/** A pod moves at its second round without the device, so that plugging it in again moves nothing. */
function followDevices({ informers, clock, log, signal }: ControllerContext, client: ApiClient): void {
  const machines = informers.of(resources.nodes);
  let earlier = new Set<string | undefined>();
  const round = async (): Promise<void> => {
    const nodes = machines.lister.all();
    const stranded = hasUnevenDevices(nodes)
      ? findStranded(informers.of(resources.pods).lister.all(), nodes)
      : [];
    const due = stranded.filter(({ pod }) => earlier.has(pod.metadata.uid));
    earlier = new Set(stranded.map(({ pod }) => pod.metadata.uid));
    if (due.length === 0) return;
    const [claims, volumes] = [
      informers.of(resources.persistentVolumeClaims),
      informers.of(resources.persistentVolumes),
    ];
    await Promise.all([claims.synced, volumes.synced]);
    const volumeOf = (namespace: string, claim: string) =>
      volumes.lister.byKey(claims.lister.get(namespace, claim)?.spec?.volumeName ?? '');
    for (const { pod, device, holder } of due.filter((one) =>
      mayFollow(one, { nodes, volumeOf, ownerOf: () => null }),
    )) {
      log.info(
        { pod: `${pod.metadata.namespace}/${pod.metadata.name}`, device, node: holder },
        'a pod follows its device',
      );
      // A disruption budget must not keep a pod that cannot work.
      await perform(client, removalOf(resources.pods, pod));
    }
  };
  const failure = 'a pod cannot follow its device yet';
  const pauses = {
    minPauseMilliseconds: roundMilliseconds,
    everyMilliseconds: () => (hasUnevenDevices(machines.lister.all()) ? roundMilliseconds : Infinity),
  };
  void repeat({ clock, log, signal, watches: [machines], ...pauses, failure }, round);
}
