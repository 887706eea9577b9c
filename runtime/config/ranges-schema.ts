/** The ranges of addresses that a new cluster uses for pods and Services (`cluster.network`). */
import * as z from 'zod';
import { overlap, readAddressRange, usualRanges } from '../base/cluster-network.ts';

/** Ranges with a special meaning, whose addresses no machine can have. */
const unusable = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3'].map((text) => rangeOf(text));

/**
 * @param shortest the smallest allowed length of the prefix, for the largest range
 * @param longest the largest allowed length of the prefix, for the smallest range
 * @param why the reason for these limits
 */
function rangeSchema(example: string, shortest: number, longest: number, why: string) {
  return z.string().check(({ value, issues }) => {
    const message = explainRange(value, example, shortest, longest, why);
    if (message !== null) issues.push({ code: 'custom', input: value, message });
  });
}

function explainRange(
  value: string,
  example: string,
  shortest: number,
  longest: number,
  why: string,
): string | null {
  const range = readAddressRange(value);
  if (range === null) return `must be a range of IPv4 addresses, such as ${example}`;
  const length = Number(value.split('/')[1]);
  if (length < shortest || length > longest)
    return `must have a prefix from /${shortest} to /${longest}, such as ${example}: ${why}`;
  if (unusable.some((one) => overlap(one, range)))
    return `has addresses that no network can use: choose a private range, such as ${example}`;
  return range.text === value ? null : `must begin with the first address of the range: ${range.text}`;
}

export const rangesSchema = z.strictObject({
  pods: rangeSchema(usualRanges.pods, 8, 22, 'each node gets a /24 of it')
    .optional()
    .describe(
      'The addresses of pods, /8 to /22. Each node gets 256 of them. Default: 10.42.0.0/16, or another range if a machine’s network has the same addresses.',
    ),
  services: rangeSchema(usualRanges.services, 12, 24, 'Services need 256 to 1,048,576 addresses')
    .optional()
    .describe(
      'The addresses of Services, /12 to /24. Default: 10.96.0.0/12, or another range if a machine’s network has the same addresses.',
    ),
});

export type WantedRanges = z.infer<typeof rangesSchema>;

function rangeOf(text: string) {
  return readAddressRange(text) as NonNullable<ReturnType<typeof readAddressRange>>;
}
