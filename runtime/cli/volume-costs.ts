/** Moves or names the claims of a machine, for `remove-node`, `leave`, `reset` and `uninstall`. */
import { type AdminClient, AdminError } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { protocolOf } from '../base/previous-version.ts';
import { isHistoryClaim } from '../components/monitoring/names.ts';
import type { VolumeView } from '../components/volumes/volume-view.ts';
import { CommandError } from './words/command-error.ts';

export interface VolumeCosts {
  /** The claims that have no usable copy elsewhere. */
  readonly lost: readonly string[];
  /** The claims that lose one of their copies. */
  readonly degraded: readonly string[];
}

const usualConsent = 'add --lose-volumes';

export const noCosts: VolumeCosts = { lost: [], degraded: [] };

/** Returns null if the agent cannot tell, for example because it is not a member, or serves no API. */
export async function readCosts(
  client: AdminClient,
  status: ClusterStatus,
  node: string,
): Promise<VolumeCosts | null> {
  if (status.self.state !== 'member') return null;
  try {
    const costs = costsOf((await client.request('volumes.list')).volumes, node);
    // Without a quorum, nobody knows whether the other copy is current.
    return status.leader === null ? { lost: [...costs.lost, ...costs.degraded], degraded: [] } : costs;
  } catch (error) {
    if (error instanceof AdminError && error.reason !== null) return null;
    throw error;
  }
}

export function costsOf(volumes: readonly VolumeView[], node: string): VolumeCosts {
  const own = volumes.filter(({ copies }) => copies.some((copy) => copy.node === node));
  const { lost = [], degraded = [] } = Object.groupBy(own, (volume) =>
    survives(volume, node) ? 'degraded' : 'lost',
  );
  const nameOf = ({ namespace, name }: VolumeView) => (namespace === '' ? name : `${namespace}/${name}`);
  return { lost: lost.map(nameOf), degraded: degraded.map(nameOf) };
}

function survives({ namespace, name, copies, state }: VolumeView, node: string): boolean {
  if (isHistoryClaim({ namespace, name })) return true;
  const hasOther = copies.some((copy) => copy.node !== node && copy.notes.every((note) => note === 'writer'));
  return hasOther && state.tone !== 'critical';
}

export function formatCosts({ lost, degraded }: VolumeCosts): string {
  return [
    ...lost.map((name) => `lost:      the only usable copy of ${name}\n`),
    ...degraded.map((name) => `lost:      one copy of ${name}, which is made again if a machine has room\n`),
  ].join('');
}

export interface Departure {
  /** Whether the operator has agreed to give up the data that cannot move. */
  readonly loseVolumes: boolean;
  readonly json: boolean;
  /** The words that give this agreement. Default: `add --lose-volumes`. */
  readonly consent?: string;
}

/** Whether the volumes of a machine can move now. */
export function canEvacuate({ self, leader, nodes }: ClusterStatus, node: string): boolean {
  const isRunning = nodes.some(({ name, online }) => name === node && online);
  const isKnown = nodes.some((one) => one.id === self.id && protocolOf(one) >= 2);
  return leader !== null && nodes.length > 1 && isRunning && isKnown;
}

/**
 * Moves the data of a running machine to the others, and returns what is left; null if that is unknown.
 * @throws CommandError if data is left, and the operator has not agreed to lose it
 */
export async function saveVolumes(
  client: AdminClient,
  status: ClusterStatus,
  node: string,
  departure: Departure,
): Promise<VolumeCosts | null> {
  const before = await readCosts(client, status, node);
  if (before === null) return null;
  if (!canEvacuate(status, node)) {
    requireConsent(node, before, departure);
    return before;
  }
  const onEvent = ({ text }: { text: string }) => void (departure.json || process.stderr.write(`${text}\n`));
  const params = { node, skipsObstacles: departure.loseVolumes };
  const { obstacles, formerVolumes } = await client.request('node.evacuate', params, {
    timeoutMilliseconds: 0,
    onEvent,
  });
  if (obstacles.length > 0 && !departure.loseVolumes)
    throw new CommandError(
      [
        `${node} stays as it is, because this data cannot move to another machine:`,
        ...obstacles.map(({ title, reason }) => `  ${title}: ${reason}`),
        `Repeat the command when that is resolved, or ${departure.consent ?? usualConsent} to give up this data.`,
      ].join('\n'),
    );
  // This also finds the volumes that Trivet has not created, and those that have just appeared.
  const { lost, degraded } = (await readCosts(client, status, node)) ?? before;
  const costs = { lost: lost.filter((name) => !formerVolumes.includes(name)), degraded };
  requireConsent(node, costs, departure);
  return costs;
}

export function requireConsent(
  node: string,
  { lost }: VolumeCosts,
  { loseVolumes, consent = usualConsent }: Omit<Departure, 'json'>,
): void {
  if (lost.length === 0 || loseVolumes) return;
  throw new CommandError(
    `${node} has the only usable copy of ${lost.join(', ')}, and stays as it is. Volumes of Trivet move by themselves while that machine and another one run. Save the data first, or ${consent} to give it up.`,
  );
}
