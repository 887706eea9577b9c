/**
 * Finds the zones in which so many nodes seem lost that a fault of the network is the likely cause. Their
 * pods probably still run, and the remaining nodes could not take them all, so they are not evicted.
 * (pkg/controller/nodelifecycle, handleDisruption) Pure.
 */

export interface NodeInZone {
  /** '' for a node without a zone. */
  readonly zone: string;
  readonly isLost: boolean;
}

/** An outage needs more than `maxLostNodes` lost nodes in a zone, and at least `lostPart` of its nodes. */
const maxLostNodes = 2;
const lostPart = 0.55;

/** A zone that is lost completely has no outage while another zone has nodes: its pods should move there. */
export function findOutages(nodes: readonly NodeInZone[]): ReadonlySet<string> {
  const isAllLost = nodes.every(({ isLost }) => isLost);
  const zones = [...Map.groupBy(nodes, ({ zone }) => zone)].filter(([, own]) => {
    const lost = own.filter(({ isLost }) => isLost).length;
    return isAllLost || (lost < own.length && lost > maxLostNodes && lost / own.length >= lostPart);
  });
  return new Set(zones.map(([zone]) => zone));
}
