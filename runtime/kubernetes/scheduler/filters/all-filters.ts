/**
 * The filters in the order in which they are tried. The first filter that refuses a node gives the reason.
 * Profiles refer to a filter by the name of the equivalent Kubernetes plugin.
 */

import type { PluginArguments, PluginName } from '../../../config/scheduler-schema.ts';
import type { Filter } from './filter.ts';
import { hostPorts } from './host-ports.ts';
import { addedAffinity, nodeAffinity, nodeNames } from './node-affinity.ts';
import { podAffinity } from './pod-affinity.ts';
import { resources } from './resources.ts';
import { taints, unschedulable } from './taints.ts';
import { topologySpread } from './topology-spread.ts';
import { volumeDrivers } from './volume-drivers.ts';
import { volumeLimits } from './volume-limits.ts';
import { singlePodClaims, volumeZones } from './volume-restrictions.ts';
import { volumes } from './volumes.ts';

export function allFilters(args: PluginArguments): readonly (readonly [PluginName, Filter])[] {
  return [
    ['NodeAffinity', nodeNames],
    ['NodeUnschedulable', unschedulable],
    ['TaintToleration', taints],
    ['NodeAffinity', addedAffinity(args)],
    ['NodeAffinity', nodeAffinity],
    ['VolumeRestrictions', singlePodClaims],
    ['NodeVolumeLimits', volumeLimits],
    ['VolumeBinding', volumes],
    ['VolumeBinding', volumeDrivers],
    ['VolumeZone', volumeZones],
    ['NodePorts', hostPorts],
    ['NodeResourcesFit', resources(args)],
    ['PodTopologySpread', topologySpread(args)],
    ['InterPodAffinity', podAffinity],
  ];
}
