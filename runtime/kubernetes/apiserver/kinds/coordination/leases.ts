/** Leases. (pkg/apis/coordination, pkg/registry/coordination/lease) Pure. */

import { dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { Lease } from '../../../api/schemas/generated/types/api-coordination-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { when } from '../meta/field-checks.ts';
import { withChanged } from '../meta/set-defaults.ts';

export const leases = kindStrategy<Lease>({
  name: dnsSubdomain,
  countsGenerations: false,
  hasStatus: false,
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
  return withChanged(lease, {
    spec: ({ strategy: _, preferredHolder: __, ...others }) => others,
  });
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
    ...when(
      typeof transitions === 'number' && transitions < 0,
      invalidValue('spec.leaseTransitions', transitions, 'must be greater than or equal to 0'),
    ),
  ];
}
