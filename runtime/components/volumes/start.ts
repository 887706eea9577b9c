/** Answers `trivet volumes`, looks after the volumes on this node's disks, and empties their trash. */

import path from 'node:path';
import { askHelper } from '../../base/helper.ts';
import { type Problem, problemOf, thisNode } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { isExternal } from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { defaultTrashDays, trashKeeper } from '../../kubernetes/node/volumes/empty-trash.ts';
import { mountedDisks } from '../../kubernetes/node/volumes/volume-data.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { mayOffer } from './disks/await-offers.ts';
import { diskCalls, offerCalls } from './disks/calls.ts';
import type { DiskNode } from './disks/disk-node.ts';
import { DiskKeeper } from './disks/keep-disks.ts';
import type { fillingFinder } from './filling-volumes.ts';
import { methods } from './methods.ts';
import { noticeReleased } from './released-volumes.ts';

const roundMilliseconds = 2_000;
const fillingMilliseconds = 30_000;

export function start(context: ComponentContext): RunningComponent {
  const { runningNode, nodeName, client, clock } = context;
  const node = diskNodeOf(context);
  // The container engine starts only after the disks.
  const keeper = new DiskKeeper(node, () => nodeName() !== null && !runningNode()?.problem());
  const keepTrash = trashKeeper(node(), clock.now);
  const loop = {
    ...context,
    everyMilliseconds: roundMilliseconds,
    failure: 'the disks could not be checked',
  };
  void repeat(loop, async () => void (runningNode() && (await keeper.lookIfDue())));
  void repeat(loop, async () => {
    const { podsDirectory, trashDays } = node();
    await Promise.all(mountedDisks(podsDirectory).map(({ top }) => keepTrash(top, trashDays)));
  });
  const filling = watchFilling(context);
  const requests = () => import('./disks/requests.ts');
  const orders = () => import('./disks/disk-requests.ts');
  return {
    calls: { ...keeper.calls, ...offerCalls.serve({ 'volumes.mayOffer': async () => mayOffer(context) }) },
    problems: () => [
      ...keeper.warnings().map((text) => problemOf('UnclaimedData', thisNode, text)),
      ...filling(),
    ],
    clusterProblems: async () => {
      const { items } = await client.list({ ...resources.persistentVolumes, namespace: '' });
      const ofDrivers = (await hasDrivers(client))
        ? await (await import('./driver-problems.ts')).readDriverProblems(client)
        : [];
      return [...noticeReleased(items), ...ofDrivers];
    },
    methods: methods.serve({
      'volumes.list': async () => (await import('./list-volumes.ts')).listVolumes(context),
      'volumes.stored': async () => (await requests()).listStored(node()),
      'volumes.bringBack': async (params) => (await requests()).bringBack(node(), params),
      'volumes.erase': async (params, { operator }) =>
        (await requests()).erase(node(), params, operator ?? 'the local socket'),
      'disks.unused': async () => (await orders()).listUnused(),
      'disks.erase': async (params) => (await orders()).orderErasure(node(), params),
      'disks.unlock': async (params) => (await orders()).orderUnlocking(node(), params),
    }),
  };
}

/** The code is loaded when a pod with a PVC first runs here. */
function watchFilling(context: ComponentContext): () => readonly Problem[] {
  const { runningNode, store, clock } = context;
  let find: ReturnType<typeof fillingFinder> | undefined;
  let problems: readonly Problem[] = [];
  const failure = 'the use of the volumes could not be measured';
  void repeat({ ...context, everyMilliseconds: fillingMilliseconds, waitsFirst: true, failure }, async () => {
    const sources = runningNode()?.stats();
    const volumes = sources?.records.running().flatMap(({ pod }) => pod.spec?.volumes ?? []);
    if (!sources || !volumes?.some((one) => one.persistentVolumeClaim)) problems = [];
    else {
      find ??= (await import('./filling-volumes.ts')).fillingFinder(store, clock);
      problems = await find(sources);
    }
  });
  return () => problems;
}

async function hasDrivers(client: ApiClient): Promise<boolean> {
  const classes = await client.list({ ...resources.storageClasses, namespace: '' });
  if (classes.items.some(({ provisioner }) => isExternal(provisioner ?? ''))) return true;
  const nodes = await client.list({ ...resources.csiNodes, namespace: '' });
  return nodes.items.some(({ spec }) => spec?.drivers?.length);
}

function diskNodeOf(context: ComponentContext): () => DiskNode {
  const { config, client, serving, members, clock, log, signal } = context;
  return () => ({
    name: context.nodeName() ?? '',
    clusterName: config().cluster.name,
    trashDays: config().cluster.trashDays ?? defaultTrashDays,
    podsDirectory: path.join(config().dataDirectory, 'pods'),
    kubeletDirectory: config().containers.kubelet,
    members: serving.obstacle === null ? members.known() : null,
    ask: (request) => askHelper(request, config().containers.helper),
    call: (node, call, params) => diskCalls.send(context, node, call, params, signal),
    client,
    clock,
    log,
    signal,
  });
}
