/**
 * The booted scenarios that have left the gate, because a cheaper test checks the same logic. Each entry has
 * a fault in that logic, on which the cheaper test must fail (`replacements.long.test.ts`).
 */
import type { Edit } from '../../image/base/testing/faulty-copy.ts';

interface Replacement {
  /** Names below `qemu-tests/scenarios/`. */
  readonly scenarios: readonly string[];
  readonly test: string;
  readonly fault: string;
  readonly edit: Edit;
  /** Matches the first failed assertion, so that an unrelated failure does not count. */
  readonly finding: RegExp;
}

export const replacements: readonly Replacement[] = [
  {
    scenarios: ['growing'],
    test: 'runtime/tests/integration/failover.test.ts',
    fault: 'no standby replaces a lost voter',
    edit: ['datastore/roles/plan-roles.ts', 'lost.length + emptied', 'emptied'],
    finding: /three running voters/,
  },
  {
    scenarios: ['without-quorum'],
    test: 'runtime/tests/integration/without-quorum.long.test.ts',
    fault: 'a node saves no local copy of its pods',
    edit: [
      'kubernetes/node/local-copy/records.ts',
      'function recordsToSave(records: Records): Records {',
      '$& records = new Map();',
    ],
    finding: /the page is served|the copy/,
  },
  {
    scenarios: ['zero-touch'],
    test: 'runtime/tests/integration/vouchers.long.test.ts',
    fault: 'a used voucher admits another machine',
    edit: ['cluster/vouchers/admission.ts', 'record.usedBy !== entrant.id', 'false'],
    finding: /voucher/,
  },
  {
    scenarios: ['readme'],
    test: 'runtime/tests/integration/enrolment.long.test.ts',
    fault: 'a further machine needs no approval',
    edit: ['cluster/enrolment/admission.ts', 'record.admitted >= window.nodes', 'false'],
    finding: /and two wait/,
  },
];
