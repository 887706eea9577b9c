/** CSI nodes, which list the CSI drivers of a node. (pkg/apis/storage, pkg/registry/storage/csinode) Pure. */
import { labelKey } from '../../../api/objects/name-rules.ts';
import type { CSINode, CSINodeDriver } from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkDriverName } from '../core/volumes/check-sources.ts';
import { duplicate, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkFilled,
  checkName,
  checkNotNegative,
  checkUnique,
  inList,
  isSame,
  repeatTest,
  when,
} from '../meta/field-checks.ts';

export const csiNodes = kindStrategy<CSINode>({
  needsVersion: true,
  check: ({ spec }) => [
    ...inList(spec?.drivers, 'spec.drivers', checkDriver),
    ...checkUnique(spec?.drivers, 'spec.drivers', ({ name }) => name ?? '', '.name'),
  ],
  checkUpdate: (next, old) => {
    const before = new Map((old.spec?.drivers ?? []).map((driver) => [driver.name, fixedPart(driver)]));
    return (next.spec?.drivers ?? [])
      .filter((driver) => before.has(driver.name) && !isSame(fixedPart(driver), before.get(driver.name)))
      .map((driver) => invalidValue('CSINodeDriver', driver, 'field is immutable'));
  },
});

function fixedPart(driver: CSINodeDriver): CSINodeDriver {
  const { allocatable: _, ...others } = driver;
  return others;
}

function checkDriver(
  { name, nodeID = '', allocatable, topologyKeys }: CSINodeDriver,
  field: string,
): FieldError[] {
  const at = `${field}.nodeID`;
  const maxNodeIdLength = 256;
  return [
    ...checkDriverName(name ?? '', `${field}.name`),
    ...checkFilled(nodeID, at),
    ...when(
      Buffer.byteLength(nodeID) > maxNodeIdLength,
      invalidValue(at, nodeID, `must be ${maxNodeIdLength} characters or less`),
    ),
    ...checkNotNegative(allocatable?.count, `${field}.allocatable.count`),
    ...checkTopologyKeys(topologyKeys ?? [], field),
  ];
}

/** As in kube-apiserver, the errors name the driver instead of the list `topologyKeys`. */
function checkTopologyKeys(keys: readonly string[], field: string): FieldError[] {
  const repeats = repeatTest();
  return keys.flatMap((key) => [
    ...when(key === '', required(field)),
    ...when(repeats(key), duplicate(field, key)),
    ...checkName(labelKey, key, field),
  ]);
}
