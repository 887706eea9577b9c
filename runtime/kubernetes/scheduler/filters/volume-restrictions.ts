/**
 * Two filters for volumes: only one pod may use a `ReadWriteOncePod` claim, and a pod must run in one of the
 * zones listed in its volume's labels.
 * (pkg/scheduler/framework/plugins/volumerestrictions, volumezone) Pure.
 */
import { labelAt } from '../rules/label-rules.ts';
import { type Filter, fits } from './filter.ts';

const isInUse = () => [
  'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod',
];
const isOtherZone = ['node(s) had no available volume zone'];
const zoneKeys = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];
/** The separator between the zones in the label of a volume that spans several zones. */
const zoneSeparator = '__';

export const singlePodClaims: Filter = {
  helpedBy: ['podRemoved'],
  prepare: ({ namespace, claims }, cluster) => {
    const isTaken = (name: string): boolean =>
      (cluster.claim(namespace, name)?.spec?.accessModes ?? []).includes('ReadWriteOncePod') &&
      cluster.nodesOfClaim(namespace, name).size > 0;
    return claims.some(isTaken) ? isInUse : null;
  },
};

export const volumeZones: Filter = {
  helpedBy: ['claim'],
  prepare: ({ namespace, claims }, cluster) => {
    const rules = claims
      .map((name) => cluster.volume(cluster.claim(namespace, name)?.spec?.volumeName ?? ''))
      .flatMap((volume) => Object.entries(volume?.metadata.labels ?? {}))
      .filter(([key]) => zoneKeys.includes(key));
    if (rules.length === 0) return null;
    return ({ facts: { labels } }) => {
      // A node with neither a zone nor a region can use every volume.
      if (zoneKeys.every((key) => labelAt(labels, key) === undefined)) return fits;
      const isInside = rules.every(([key, zones]) => zones.split(zoneSeparator).includes(labels[key] ?? ''));
      return isInside ? fits : isOtherZone;
    };
  },
};
