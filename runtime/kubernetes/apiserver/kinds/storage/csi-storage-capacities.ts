/**
 * CSI storage capacities: how much storage is free in a part of the cluster. (pkg/apis/storage,
 * pkg/registry/storage/csistoragecapacity) Pure.
 */
import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import { nanosOf } from '../../../api/quantities.ts';
import type { CSIStorageCapacity } from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, checkUnchanged, when } from '../meta/field-checks.ts';
import { goText } from '../meta/go-syntax.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';

export const csiStorageCapacities = kindStrategy<CSIStorageCapacity>({
  name: dnsSubdomain,
  countsGenerations: false,
  hasStatus: false,
  needsVersion: true,
  check: ({ nodeTopology, storageClassName, capacity }) => [
    ...checkLabelSelector(nodeTopology as JsonObject | undefined, 'nodeTopology'),
    ...checkName(dnsSubdomain, storageClassName, 'storageClassName'),
    ...checkAmount(capacity, 'capacity'),
  ],
  checkUpdate: (next, old) => [
    ...checkUnchanged(next.nodeTopology, old.nodeTopology, 'nodeTopology', () => goText(next.nodeTopology)),
    ...checkUnchanged(next.storageClassName, old.storageClassName, 'storageClassName'),
  ],
});

function checkAmount(amount: string | undefined, field: string): readonly FieldError[] {
  return when(nanosOf(amount) < 0n, invalidValue(field, amount, 'must be greater than or equal to 0'));
}
