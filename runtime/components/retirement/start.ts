/**
 * Starts the component that takes the data off leaving machines, and retires replaced ones. A ConfigMap tells
 * the next leader what this one knew.
 */

import { askAgent } from '../../admin/client.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { applyConfigMap } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext, RunningComponent, Server } from '../component.ts';
import { formatSightings, parseSightings } from '../problems/sightings.ts';
import { componentClient } from '../runner/rights.ts';
import { methods } from './methods.ts';
import {
  judgeMember,
  planRetirement,
  type SiteLook,
  type SiteRecord,
  volumesKeeping,
} from './plan-retirement.ts';

const metadata = { namespace: 'kube-system', name: 'trivet-machines' };
const recordRef = refIn(resources.configMaps, metadata);
const roundMilliseconds = 15_000;
const defaultMinutes = 30;
const maxNamedVolumes = 5;

export function start(context: ComponentContext): RunningComponent {
  const client = clientOf(context.server);
  return {
    lead: (term, tracked) => void run(context, term, clientOf(tracked)),
    methods: methods.serve({
      'node.evacuate': async (params, call) =>
        (await import('./evacuate.ts')).evacuate(context, client, params, call),
    }),
    clusterProblems: async () => {
      if (context.members.known()?.every(({ isOnline }) => isOnline) !== false) return [];
      const { kept = '' } = (await client.find(recordRef))?.data ?? {};
      const lines = kept.matchAll(/^(\S+) (\S+) (.+)$/gm);
      return [...lines].map(([, id, name, volumes]) =>
        problemOf('MachineHasData', `Node ${name}`, {
          title: `${name} was replaced, but stays a member because it has the data of ${volumes}.`,
          advice: `Move its disk to a running machine, or restore the PVCs from a backup. Remove it only when it is switched off. To give the data up: trivet remove-node ${id} --lose-volumes`,
        }),
      );
    },
  };
}

async function run(
  context: ComponentContext,
  { clock, log, signal }: ControllerContext,
  client: ApiClient,
): Promise<void> {
  let record: SiteRecord | null = null;
  const round = async (): Promise<void> => {
    const { expect, retireAfterMinutes = defaultMinutes } = context.config().cluster;
    const [members, cluster] = [context.members.known(), context.members.cluster()];
    if (members === null || cluster === null) return;
    const isAtRest = record?.size === members.length && record.sightings.size === 0;
    if (isAtRest && members.every(({ isOnline }) => isOnline)) return;
    const [{ nodes, time }, found] = [await context.status(), await client.find(recordRef)];
    if (time === null) return;
    const stored = (key: string): string => found?.data?.[key] ?? '';
    // A restored backup has the record of another site.
    if (stored('cluster') === cluster.id)
      record ??= {
        size: Number(stored('size')) || nodes.length,
        sightings: parseSightings(stored('sightings')),
      };
    const times = { elapsedSeconds: roundMilliseconds / 1000, wallNow: clock.wallNow() };
    const plan = planRetirement(record, {
      ...times,
      nodes,
      expected: expect,
      retireSeconds: retireAfterMinutes * 60,
    });
    record = plan.record;
    const kept = await retire(context, client, retireAfterMinutes > 0 ? plan.due : [], nodes);
    const data = {
      cluster: cluster.id,
      size: String(record.size),
      sightings: formatSightings(record.sightings),
      kept,
    };
    if (Object.entries(data).every(([key, text]) => stored(key) === text)) return;
    await applyConfigMap(client, recordRef, data);
  };
  const failure = 'replaced machines wait for the next attempt';
  await repeat({ clock, log, signal, everyMilliseconds: roundMilliseconds, failure }, () =>
    round().catch((error: unknown) => {
      record = null;
      throw error;
    }),
  );
}

/** Returns a line for each member that must stay because of its data. */
async function retire(
  context: ComponentContext,
  client: ApiClient,
  due: SiteLook['nodes'],
  nodes: SiteLook['nodes'],
): Promise<string> {
  if (due.length === 0) return '';
  const { readVolumes } = await import('../volumes/list-volumes.ts');
  const { volumes, warnings } = await readVolumes(context);
  if (warnings.length > 0) throw new Error(warnings.join(' '));
  const { readHeldDisks } = await import('../volumes/driver-problems.ts');
  const disks = await readHeldDisks(client);
  const lines: string[] = [];
  for (const { id, name } of due) {
    const { mayRetire, titles } = judgeMember(name, volumesKeeping(name, nodes, volumes), disks);
    if (titles.length > 0) lines.push(`${id} ${name} ${titles.slice(0, maxNamedVolumes).join(', ')}`);
    if (mayRetire) await askAgent(context.config().admin.socket, 'node.retire', { id });
  }
  return lines.join('\n');
}

function clientOf(server: Server): ApiClient {
  return componentClient(server, 'trivet-retirement/1');
}
