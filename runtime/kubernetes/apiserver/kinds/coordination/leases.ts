/** Leases. (pkg/apis/coordination, pkg/registry/coordination/lease) Pure. */

import type { Lease } from '../../../api/schemas/generated/types/api-coordination-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkNotNegative, when } from '../meta/field-checks.ts';
import { withChanged, withoutDisabled } from '../meta/set-defaults.ts';

export const leases = kindStrategy<Lease>({
  takesPlainFinalizers: true,
  createsOnUpdate: true,
  needsVersion: true,
  prepareCreate: withoutStrategy,
  prepareUpdate: (next, old) =>
    old.spec?.strategy === undefined && old.spec?.preferredHolder === undefined
      ? withoutStrategy(next)
      : next,
  check: ({ spec }) => checkSpec(spec ?? {}),
});

/** Removes the fields of coordinated leader election, a feature that is off by default in Kubernetes. */
function withoutStrategy(lease: Lease): Lease {
  return withChanged(lease, { spec: (spec) => withoutDisabled(spec, 'strategy', 'preferredHolder') });
}

function checkSpec({
  leaseDurationSeconds: duration,
  leaseTransitions: transitions,
}: NonNullable<Lease['spec']>): FieldError[] {
  return [
    ...when(
      typeof duration === 'number' && duration <= 0,
      invalidValue('spec.leaseDurationSeconds', duration, 'must be greater than 0'),
    ),
    ...checkNotNegative(transitions, 'spec.leaseTransitions'),
  ];
}
