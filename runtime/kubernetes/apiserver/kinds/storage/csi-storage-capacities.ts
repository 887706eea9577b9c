/**
 * CSI storage capacities: how much storage is free in a part of the cluster. (pkg/apis/storage,
 * pkg/registry/storage/csistoragecapacity) Pure.
 */
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { CSIStorageCapacity } from '../../../api/schemas/generated/types/api-storage-v1.ts';
import { checkNotNegativeQuantity } from '../core/resource-names.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, checkUnchanged, ifSet } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';

export const csiStorageCapacities = kindStrategy<CSIStorageCapacity>({
  needsVersion: true,
  check: ({ nodeTopology, storageClassName, capacity }) => [
    ...checkLabelSelector(nodeTopology, 'nodeTopology'),
    ...checkName(dnsSubdomain, storageClassName, 'storageClassName'),
    ...ifSet(capacity, 'capacity', checkNotNegativeQuantity),
  ],
  checkUpdate: (next, old) => [
    ...checkUnchanged(next.nodeTopology, old.nodeTopology, 'nodeTopology'),
    ...checkUnchanged(next.storageClassName, old.storageClassName, 'storageClassName'),
  ],
});
