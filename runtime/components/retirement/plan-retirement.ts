/** Decides which dead members have been replaced. Pure. */
import type { NodeStatus } from '../../admin/protocol.ts';
import { isHistoryClaim } from '../monitoring/names.ts';
import { advanceSightings, type Look, type Sightings } from '../problems/sightings.ts';
import type { HeldDisk } from '../volumes/driver-problems.ts';
import type { VolumeView } from '../volumes/volume-view.ts';

export interface SiteRecord {
  /** The number of machines that were last online together, with none missing. */
  readonly size: number;
  /** How long each member has been offline, by its id, and how long the site has had a new size. */
  readonly sightings: Sightings;
}

export interface SiteLook extends Pick<Look, 'elapsedSeconds' | 'wallNow'> {
  readonly nodes: readonly Pick<NodeStatus, 'id' | 'name' | 'online' | 'role'>[];
  /** `cluster.expect`. Up to three count, because a larger site may have been made smaller since. */
  readonly expected: number;
  readonly retireSeconds: number;
}

/** People often switch the new machine on before they unplug the old one. */
const growthSeconds = 300;

/**
 * Returns the next record, and the members that have been offline for long while the site has its full size.
 */
export function planRetirement(before: SiteRecord | null, look: SiteLook) {
  const { nodes, expected, retireSeconds } = look;
  const offline = nodes.filter(({ online }) => !online);
  const known = Math.min(nodes.length, Math.max(before?.size ?? nodes.length, Math.min(expected, 3)));
  const delays = new Map(offline.map(({ id }) => [id, retireSeconds]));
  const growth = `size ${nodes.length}`;
  if (offline.length === 0 && nodes.length > known) delays.set(growth, growthSeconds);
  const sightings = advanceSightings(before?.sightings ?? new Map(), { ...look, delays });
  const size = sightings.get(growth)?.isDue ? nodes.length : known;
  const isReplaced = nodes.length - offline.length >= size;
  const due = offline.filter(({ id, role }) => isReplaced && role !== 'voter' && sightings.get(id)?.isDue);
  return { record: { size, sightings }, due };
}

/**
 * Returns the volumes that keep a dead member: all with a copy on it. If a running machine has taken its
 * name, only those that this machine lacks.
 */
export function volumesKeeping(
  name: string,
  nodes: SiteLook['nodes'],
  volumes: readonly VolumeView[],
): readonly string[] {
  const hasNamesake = nodes.some((one) => one.online && one.name === name);
  return volumes
    .filter(({ copies, node, state }) => {
      const hasCopy = copies.some((copy) => copy.node === name);
      // A local volume that the namesake lacks counts as lost, and lists no copy.
      return hasNamesake ? (hasCopy || node === name) && state.tone === 'critical' : hasCopy;
    })
    .filter((one) => !isHistoryClaim(one))
    .map((one) => (one.namespace === '' ? one.name : `${one.namespace}/${one.name}`));
}

/**
 * The deletion of a Node frees its CSI disks, but its machine may only be cut off. So each of them keeps the
 * member. `titles` leaves out those that `VolumeHeld` reports.
 */
export function judgeMember(name: string, volumes: readonly string[], disks: readonly HeldDisk[]) {
  const own = disks.filter(({ node }) => node === name);
  const titles = [...new Set([...volumes, ...own.flatMap(({ title, canMove }) => (canMove ? [] : title))])];
  return { mayRetire: volumes.length === 0 && own.length === 0, titles };
}
