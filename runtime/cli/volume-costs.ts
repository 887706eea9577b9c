/** Names the claims that a machine takes with it, for `remove-node`, `leave` and `reset`. */
import { type AdminClient, AdminError } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { isHistoryClaim } from '../components/monitoring/names.ts';
import type { VolumeView } from '../components/volumes/volume-view.ts';
import { CommandError } from './words/command-error.ts';

export interface VolumeCosts {
  /** The claims that have no usable copy elsewhere. */
  readonly lost: readonly string[];
  /** The claims that lose one of their copies. */
  readonly degraded: readonly string[];
}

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

export function requireConsent(node: string, { lost }: VolumeCosts, loseVolumes: boolean): void {
  if (lost.length === 0 || loseVolumes) return;
  throw new CommandError(
    `${node} has the only usable copy of ${lost.join(', ')}. Nothing was done. Move each PVC first ("trivet volumes move"), or add --lose-volumes to give up the data.`,
  );
}
