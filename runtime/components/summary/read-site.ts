/** Reads the facts of the summary from this node's replica. */

import { addonSettings } from '../../config/addons/list.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { type Resource, resources } from '../../kubernetes/client/object-ref.ts';
import { offsetsIn } from '../../kubernetes/controllers/cron-jobs/schedule.ts';
import type { SiteFacts } from '../../machine/console/summary.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import type { ComponentContext } from '../component.ts';
import { fleetInventory, imageInventory, keysIn } from '../manifests/apply/inventory.ts';
import { offlineMembers } from '../problems/observed-workloads.ts';
import { Readings } from '../site-copy/readings.ts';
import { type ObjectsByResource, readResources, readSystemMap } from '../site-copy/stored-objects.ts';
import { addressResources } from './addresses.ts';
import { describeApplication } from './describe-application.ts';
import { readLastBackup } from './last-backup.ts';

const timing = { freshSeconds: 1, waitSeconds: 3 };
const { deployments, statefulSets, daemonSets, pods } = resources;
const names = [deployments, statefulSets, daemonSets, pods].map(({ resource }) => resource);

export function siteReader(context: ComponentContext): () => Promise<SiteFacts> {
  const { store, config, clock, members, nodeName, nodeProblems } = context;
  const readings = new Readings(clock, context.signal);
  const readWanted = async () =>
    (await Promise.all([imageInventory, fleetInventory].map((name) => readSystemMap(store, name)))).flatMap(
      keysIn,
    );
  return async () => {
    const [objects, wanted, backup] = await Promise.all([
      readings.get<ObjectsByResource>('objects', timing, (old) =>
        readResources(store, [...names, ...addressResources], old),
      ),
      readings.get('wanted', timing, readWanted),
      readings.get('backup', timing, () => readLastBackup(context)),
    ]);
    const host = members.member(context.credentials().nodeId)?.addresses[0] ?? `${nodeName()}.local`;
    const { enabled, port } = addonSettings(config(), 'status-page');
    const isServed = enabled && !config().node.witness;
    const rest: Pick<SiteFacts, 'backup' | 'pageUrl'> = {
      backup: typeof backup === 'number' ? { time: localTime(backup, config()) } : (backup ?? 'unknown'),
      pageUrl: isServed ? `http://${formatEndpoint({ host, port })}` : null,
    };
    if (objects === null || wanted === null)
      return { application: 'unknown', needsLostMachine: false, addresses: [], ...rest };
    const list = <Type>({ resource }: Resource<Type>) =>
      [...(objects.get(resource)?.values() ?? [])] as never[];
    const now = clock.wallNow();
    const circumstances = { now, offline: offlineMembers(members), isAbsent: absenceOn(context) };
    return {
      ...describeApplication({ list, wanted, circumstances, host, nodeProblems: nodeProblems() }),
      ...rest,
    };
  };
}

/** After a power cut, the API calls this node's pods ready until the node has looked at them. */
function absenceOn({ runningNode, nodeName }: ComponentContext): (pod: Pod) => boolean {
  const records = runningNode()?.stats()?.records.running() ?? [];
  const running = new Set(records.map(({ pod }) => pod.metadata?.uid));
  return (pod) => pod.spec?.nodeName === nodeName() && !running.has(pod.metadata?.uid);
}

/** Returns a time such as `2026-03-01 03:00 (Europe/Oslo)`. */
export function localTime(
  time: number,
  { updates: { timeZone = 'UTC' } }: Pick<LiveConfig, 'updates'>,
): string {
  const offset = offsetsIn(timeZone)(time);
  return `${new Date(time + offset).toISOString().slice(0, 16).replace('T', ' ')} (${timeZone})`;
}
