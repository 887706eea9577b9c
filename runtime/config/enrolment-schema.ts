/**
 * Limits for the enrolment secret: how many machines it admits, for how long, which ones, and whether they
 * also need a voucher.
 */
import * as z from 'zod';

export const enrolmentSchema = z.strictObject({
  nodes: z
    .int()
    .min(1)
    .max(100_000)
    .optional()
    .describe(
      'How many machines the secret admits, including the first one of the cluster. Without it, there is no limit.',
    ),
  hours: z
    .number()
    .positive()
    .max(87_600)
    .optional()
    .describe(
      'How many hours the secret stays valid for enrolment, counted from the start of the cluster or from the last `trivet nodes open`. Time during which all machines are off does not count. Without it, there is no limit.',
    ),
  serials: z
    .array(
      z
        .string()
        .regex(/^[\x21-\x7e]([\x20-\x7e]{0,62}[\x21-\x7e])?$/, 'must be 1 to 64 printable characters'),
    )
    .min(
      1,
      'must list at least one serial number: leave the field out to admit any machine that knows the secret',
    )
    .optional()
    .describe('Admit only machines with these serial numbers, as their firmware or board reports them.'),
  vouchers: z
    .array(
      z.string().regex(/^k1\.[A-Za-z0-9_-]{43}$/, 'must be the key of a batch, as trivet factory prints it'),
    )
    .min(1, 'must list at least one batch: leave the field out to admit machines without vouchers')
    .max(16)
    .optional()
    .describe(
      'The keys of a factory’s batches. If this list is set, the secret admits only machines with a voucher from one of these batches, and only such machines can start the cluster.',
    ),
});

export type EnrolmentWindow = z.infer<typeof enrolmentSchema>;
