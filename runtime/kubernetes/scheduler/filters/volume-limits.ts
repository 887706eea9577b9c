/**
 * Limits the number of volumes of each CSI driver on a node. A driver names its limit in the node's CSINode.
 * (pkg/scheduler/framework/plugins/nodevolumelimits) Pure.
 */

import type { VolumeObject } from '../../api/objects/object-bytes.ts';
import { keyOf, splitKey } from '../../client/object-ref.ts';
import { driverOf } from '../../controllers/volumes/external-volumes.ts';
import type { Snapshot } from '../cluster/snapshot.ts';
import { type Filter, fits } from './filter.ts';

const isFull = ['node(s) exceed max volume count'];

interface DriverVolume {
  readonly driver: string;
  /** Unique among the volumes of the driver. */
  readonly id: string;
}

export const volumeLimits: Filter = {
  helpedBy: ['claim', 'podRemoved'],
  prepare: ({ namespace, claims }, cluster) => {
    const wanted = claims.flatMap(
      (name) => volumeOf(cluster, keyOf({ metadata: { namespace, name } })) ?? [],
    );
    if (wanted.length === 0) return null;
    // A volume takes its slot until it is detached, which can be long after the end of its pod.
    const attachments = Map.groupBy(cluster.csi()?.attachments.all() ?? [], (one) => one.spec.nodeName);
    return (node) => {
      const limited = (cluster.csiNode(node.facts.name)?.spec.drivers ?? []).filter(
        (driver) => driver.allocatable?.count !== undefined,
      );
      if (limited.length === 0) return fits;
      const present = [
        ...[...node.claims.keys()].map((key) => volumeOf(cluster, key)),
        ...(attachments.get(node.facts.name) ?? []).map((one) =>
          identify(cluster.volume(one.spec.source.persistentVolumeName ?? '')),
        ),
      ].filter((one) => one !== null);
      const isExceeded = limited.some((driver) => {
        const name = driver.name;
        const after = countOf(name, [...present, ...wanted]);
        // A pod that only shares volumes of the node fits, even if the node is above its limit already.
        return after > countOf(name, present) && after > (driver.allocatable?.count ?? 0);
      });
      return isExceeded ? isFull : fits;
    };
  },
};

function countOf(driver: string, volumes: readonly DriverVolume[]): number {
  return new Set(volumes.filter((volume) => volume.driver === driver).map(({ id }) => id)).size;
}

/** The volume of a claim. A claim without a volume counts as a future volume of its class's provisioner. */
function volumeOf(cluster: Snapshot, key: string): DriverVolume | null {
  const { namespace, name } = splitKey(key);
  const claim = cluster.claim(namespace, name);
  if (claim === null) return null;
  const volume = cluster.volume(claim.spec?.volumeName ?? '');
  if (volume !== null) return identify(volume);
  const driver = cluster.classOf(claim)?.provisioner ?? '';
  return driver === '' ? null : { driver, id: `claim ${key}` };
}

function identify(volume: VolumeObject | null): DriverVolume | null {
  const driver = driverOf(volume);
  return driver === '' ? null : { driver, id: `handle ${volume?.spec?.csi?.volumeHandle ?? ''}` };
}
