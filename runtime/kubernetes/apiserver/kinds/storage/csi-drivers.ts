/** CSI drivers. (pkg/apis/storage, pkg/registry/storage/csidriver) Pure. */

import { isSet } from '../../../api/objects/read-path.ts';
import type {
  CSIDriver,
  CSIDriverSpec,
  TokenRequest,
} from '../../../api/schemas/generated/types/api-storage-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { duplicate, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import {
  checkOneOf,
  checkOptionalOneOf,
  checkTokenSeconds,
  checkUnchanged,
  inList,
  isSame,
  repeatTest,
  when,
} from '../meta/field-checks.ts';
import { withoutDisabled } from '../meta/set-defaults.ts';
import { withRaisedGeneration } from '../metadata-updates.ts';

const groupPolicies = ['File', 'None', 'ReadWriteOnceWithFSType'];
const lifecycles = ['Persistent', 'Ephemeral'];

export const csiDrivers = kindStrategy<CSIDriver>({
  needsVersion: true,
  setDefaults: (object) => ({ ...object, spec: setSpecDefaults(object.spec ?? {}) }),
  prepareUpdate: withGeneration,
  check: ({ spec }) => checkSpec(spec ?? {}),
  checkUpdate: (next, old) => {
    const { attachRequired, volumeLifecycleModes: modes } = next.spec ?? {};
    return [
      ...checkUnchanged(attachRequired, old.spec?.attachRequired, 'spec.attachedRequired'),
      ...checkUnchanged(modes, old.spec?.volumeLifecycleModes, 'spec.volumeLifecycleModes'),
    ];
  },
});

function setSpecDefaults(spec: CSIDriverSpec): CSIDriverSpec {
  const modes = spec.volumeLifecycleModes ?? [];
  return {
    ...withoutDisabled(spec, 'preventPodSchedulingIfMissing'),
    attachRequired: spec.attachRequired ?? true,
    podInfoOnMount: spec.podInfoOnMount ?? false,
    storageCapacity: spec.storageCapacity ?? false,
    fsGroupPolicy: spec.fsGroupPolicy ?? 'ReadWriteOnceWithFSType',
    volumeLifecycleModes: modes.length === 0 ? ['Persistent'] : modes,
    requiresRepublish: spec.requiresRepublish ?? false,
    seLinuxMount: spec.seLinuxMount ?? false,
  };
}

/** Raises the generation only if one of the `counted` fields changes. */
function withGeneration(next: CSIDriver, old: CSIDriver): CSIDriver {
  const counted = ['tokenRequests', 'requiresRepublish', 'seLinuxMount'] as const;
  if (counted.every((name) => isSame(next.spec?.[name], old.spec?.[name]))) return next;
  return withRaisedGeneration(next, old);
}

function checkSpec(spec: CSIDriverSpec): FieldError[] {
  const { nodeAllocatableUpdatePeriodSeconds: period = 10, serviceAccountTokenInSecrets: inSecrets } = spec;
  return [
    // The kube-apiserver misspells this field.
    ...when(!isSet(spec.attachRequired), required('spec.attachedRequired')),
    ...when(!isSet(spec.podInfoOnMount), required('spec.podInfoOnMount')),
    ...when(!isSet(spec.storageCapacity), required('spec.storageCapacity')),
    ...checkOptionalOneOf(spec.fsGroupPolicy, 'spec.fsGroupPolicy', groupPolicies),
    ...checkTokens(spec.tokenRequests ?? [], 'spec.tokenRequests'),
    ...when(!isSet(spec.seLinuxMount), required('spec.seLinuxMount')),
    ...when(
      period < 10,
      invalidValue(
        'spec.nodeAllocatableUpdatePeriodSeconds',
        period,
        'must be greater than or equal to 10 seconds',
      ),
    ),
    ...when(
      isSet(inSecrets) && !spec.tokenRequests,
      invalidValue('spec.serviceAccountTokenInSecrets', inSecrets, 'needs tokenRequests'),
    ),
    ...(spec.volumeLifecycleModes ?? []).flatMap((mode) =>
      checkOneOf(mode, 'spec.volumeLifecycleModes', lifecycles),
    ),
  ];
}

function checkTokens(requests: readonly TokenRequest[], field: string): FieldError[] {
  const repeats = repeatTest();
  return inList(requests, field, ({ audience, expirationSeconds }, at) =>
    repeats(audience ?? '')
      ? [duplicate(`${at}.audience`, audience)]
      : checkTokenSeconds(expirationSeconds, `${at}.expirationSeconds`),
  );
}
