/**
 * Finds outages: zones in which so many nodes seem lost that a fault of the network is the likely cause. The
 * pods of these nodes are not evicted, because they probably still run, and the remaining nodes could not
 * take them all.
 * (pkg/controller/nodelifecycle, handleDisruption) Pure.
 */

export interface NodeInZone {
  /** '' for a node without a zone. */
  readonly zone: string;
  readonly isLost: boolean;
}

/**
 * A zone has an outage if more than `maxLostNodes` of its nodes are lost, and the lost nodes make up at least
 * the fraction `lostPart` of the zone.
 */
const maxLostNodes = 2;
const lostPart = 0.55;

/**
 * Returns the zones with an outage. A zone that is lost completely does not count as an outage, because its
 * pods should move to other zones. But if all nodes of the cluster are lost, all zones are returned.
 */
export function findOutages(nodes: readonly NodeInZone[]): ReadonlySet<string> {
  const isAllLost = nodes.every(({ isLost }) => isLost);
  const zones = [...Map.groupBy(nodes, ({ zone }) => zone)].filter(([, own]) => {
    const lost = own.filter(({ isLost }) => isLost).length;
    return isAllLost || (lost < own.length && lost > maxLostNodes && lost / own.length >= lostPart);
  });
  return new Set(zones.map(([zone]) => zone));
}
