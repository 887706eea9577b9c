/** Runtime classes. (pkg/apis/node, pkg/registry/node/runtimeclass) Pure. */

import { dnsLabel } from '../../../api/objects/name-rules.ts';
import { roundUpToMilli } from '../../../api/quantities.ts';
import type { Toleration } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { RuntimeClass } from '../../../api/schemas/generated/types/api-node-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { oldNodeLabels } from '../core/node-selector.ts';
import { checkRequirements } from '../core/resource-requirements.ts';
import { checkTolerations } from '../core/taints.ts';
import { duplicate } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, checkUnchanged, inList, repeatTest, when } from '../meta/field-checks.ts';
import { checkLabels } from '../meta/label-selector.ts';
import { withChanged } from '../meta/set-defaults.ts';

export const runtimeClasses = kindStrategy<RuntimeClass>({
  createsOnUpdate: true,
  needsVersion: true,
  setDefaults: (object) =>
    withChanged(object, { overhead: (overhead) => withChanged(overhead, { podFixed: roundUpToMilli }) }),
  check: ({ handler, overhead, scheduling }) => [
    ...checkName(dnsLabel, handler ?? '', 'handler'),
    ...checkOverhead(overhead?.podFixed),
    ...checkLabels(scheduling?.nodeSelector ?? {}, 'scheduling.nodeSelector'),
    // The kube-apiserver writes `tolerations` twice in this field name.
    ...checkTolerations(scheduling?.tolerations, 'scheduling.tolerations.tolerations'),
    ...checkTolerationsUnique(scheduling?.tolerations ?? []),
  ],
  checkUpdate: (next, old) => checkUnchanged(next.handler, old.handler, 'handler'),
  warn: ({ scheduling }) =>
    Object.keys(scheduling?.nodeSelector ?? {})
      .filter((key) => Object.hasOwn(oldNodeLabels, key))
      .map((key) => `scheduling.nodeSelector: ${oldNodeLabels[key]}`),
});

/**
 * Checks the additional resources that each pod of this class needs. They follow the rules for a container's
 * limits.
 */
function checkOverhead(podFixed: Readonly<Record<string, string>> | undefined): readonly FieldError[] {
  return podFixed ? checkRequirements({ limits: podFixed }, 'overhead', []) : [];
}

function checkTolerationsUnique(tolerations: readonly Toleration[]): FieldError[] {
  const repeats = repeatTest();
  return inList(tolerations, 'scheduling.tolerations', (toleration, field) => {
    const { key = '', operator = '', value = '', effect = '' } = toleration;
    return when(repeats(JSON.stringify([key, operator, value, effect])), duplicate(field, toleration));
  });
}
