/** When and how the cluster updates itself (`runtime/components/rollout/`). */
import * as z from 'zod';
import { orNull } from '../base/or-null.ts';

const day = '(mon|tue|wed|thu|fri|sat|sun)';
const time = '([01]\\d|2[0-3]):[0-5]\\d';
const windowPattern = new RegExp(`^(${day}([,-]${day})* )?${time}-(${time}|24:00)$`);

export const updatesSchema = z.strictObject({
  automatic: z
    .boolean()
    .default(true)
    .describe(
      'Whether the cluster installs new versions by itself. Otherwise `trivet update now` starts an update.',
    ),
  windows: z
    .array(
      z
        .string()
        .regex(
          windowPattern,
          'must be a time such as 02:00-05:00, with or without days before it: sat,sun 02:00-05:00 or mon-fri 22:00-04:00',
        ),
    )
    .max(20)
    .default([])
    .describe(
      'When machines may restart for an update, and releases from a fleet or a manifest source may begin, such as `sat,sun 02:00-05:00`. If no window is set, both may happen at any time. A cluster of one or two machines updates itself only in windows, because a restart interrupts its service.',
    ),
  timeZone: z
    .string()
    .refine(isTimeZone, 'must be a time zone such as Europe/Berlin')
    .default('UTC')
    .describe('The time zone of the windows.'),
  drainMinutes: z
    .int()
    .min(0)
    .max(10_080)
    .default(15)
    .describe(
      'How long a machine may spend evicting its pods while respecting their disruption budgets. After this time, the machine restarts anyway.',
    ),
  strict: z
    .boolean()
    .default(false)
    .describe('Whether a machine waits for the disruption budgets for as long as necessary.'),
  settleMinutes: z
    .int()
    .min(0)
    .max(10_080)
    .default(10)
    .describe('How long an updated machine must be healthy before the next one is updated.'),
});

export function isTimeZone(name: string): boolean {
  return orNull(() => new Intl.DateTimeFormat('en', { timeZone: name })) !== null;
}
