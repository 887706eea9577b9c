/** Decides what a machine on the factory's line gets next, from its earlier steps. Pure. */
import * as z from 'zod';
import type { FactoryReport } from '../../../../runtime/machine/installer/factory-protocol.ts';

export const progressSchema = z.object({
  step: z.enum(['loading', 'installing', 'installed', 'starting', 'configuring', 'passed', 'failed']),
  detail: z.string(),
  /** The first card that has named this serial number. No other card gets anything. */
  card: z.string(),
  /** Identifies the machine in its reports. */
  token: z.string(),
  /** The image that it was given. */
  version: z.string(),
  /** Other cards that have named the same serial number. */
  otherCards: z.array(z.string()),
  changedAt: z.string(),
});
export type Progress = z.infer<typeof progressSchema>;
export type Change = Partial<Pick<Progress, 'step' | 'detail' | 'otherCards'>>;

export interface BootRequest {
  readonly card: string;
  readonly hasBios: boolean;
}

const maxOtherCards = 5;

/** `installs`: the machine gets the installer. Otherwise, its firmware tries the next boot device. */
export function planBoot(
  known: Progress | undefined,
  { card, hasBios }: BootRequest,
  startsFromBios: boolean,
): { readonly installs: boolean; readonly change: Change | null } {
  if (known && known.card !== card) {
    const otherCards = [...known.otherCards, card].slice(-maxOtherCards);
    return { installs: false, change: known.otherCards.includes(card) ? null : { otherCards } };
  }
  if (known?.step === 'passed') return { installs: false, change: null };
  // Only this one start goes to the disk. Later, the installer finds out whether the disk still has a system.
  if (known?.step === 'installed') return { installs: false, change: { step: 'starting' } };
  if (!hasBios || startsFromBios) return { installs: true, change: { step: 'loading', detail: '' } };
  const detail = 'This image has encrypted data, and needs UEFI. Change the setting of the firmware.';
  return { installs: false, change: { step: 'failed', detail } };
}

export interface TestRules {
  readonly serial: string;
  /** The named devices that are attached only at the site. */
  readonly withoutDevices: readonly string[];
}

/** The machine gets its bundle if the next step is `configuring`. Null: it is finished already. */
export function planReport(known: Progress, report: FactoryReport, rules: TestRules): Change | null {
  if (known.step === 'passed') return null;
  switch (report.kind) {
    case 'installing':
    case 'installed':
      return { step: report.kind, detail: report.text };
    case 'refused':
      return { step: 'failed', detail: report.text };
    case 'tested':
      return judgeTest(report, rules);
    case 'finished':
      return known.step === 'configuring' ? { step: 'passed' } : {};
  }
}

function judgeTest(report: Extract<FactoryReport, { kind: 'tested' }>, rules: TestRules): Change {
  const faults = [
    // The disk may have been moved to another machine, which the voucher would not admit.
    ...(report.serial === rules.serial ? [] : [`the machine has the serial number ${report.serial}`]),
    ...report.faults,
    ...report.missingDevices
      .filter((name) => !rules.withoutDevices.includes(name))
      .map((name) => `the device ${name} is missing (if only the site has it: --without-device ${name})`),
  ];
  return faults.length > 0
    ? { step: 'failed', detail: faults.join('; ') }
    : { step: 'configuring', detail: report.remarks.join('; ') };
}
