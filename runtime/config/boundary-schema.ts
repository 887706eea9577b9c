/** The settings `node.forwarding` and `node.managementFrom`, which name cards and ranges. Pure. */
import * as z from 'zod';
import { formatAddress, readRange } from '../base/ip-address.ts';

export type Place =
  | { readonly kind: 'card'; readonly name: string }
  | { readonly kind: 'range'; readonly family: 4 | 6; readonly text: string }
  | { readonly kind: 'pods' | 'services' };

const maxEntries = 32;

/** Returns null if the text names no place. The result is safe to write into rules. */
export function readPlace(text: string): Place | null {
  if (text === 'pods' || text === 'services') return { kind: text };
  if (/^[A-Za-z]([\w.-]{0,14}|[\w.-]{0,13}\*)$/.test(text)) return { kind: 'card', name: text };
  const bits = text.includes(':') ? 128 : 32;
  const range = readRange(text.includes('/') ? text : `${text}/${bits}`);
  if (range === null || (range.family === 4) !== (bits === 32)) return null;
  const rest = BigInt(bits - range.length);
  const first = formatAddress({ ...range, bits: (range.bits >> rest) << rest });
  return { kind: 'range', family: range.family, text: `${first}/${range.length}` };
}

const cardOrRange = 'a card such as eth1, or an address or range such as 192.0.2.0/24';

const sourceSchema = z
  .string()
  .refine((text) => readPlace(text) !== null, `must be ${cardOrRange}`)
  .refine(
    (text) => text !== 'pods' && text !== 'services',
    `must be ${cardOrRange}: pods and Services need no entry`,
  );

const exceptionSchema = z
  .strictObject({
    from: sourceSchema.describe('The card on which connections arrive, or the range of their senders.'),
    to: z
      .string()
      .refine((text) => readPlace(text) !== null, `must be pods, services, ${cardOrRange}`)
      .describe('`pods`, `services` for cluster IPs, a card, or a range.'),
  })
  .refine(
    ({ from, to }) => {
      const [source, destination] = [readPlace(from), readPlace(to)];
      return (
        source?.kind !== 'range' || destination?.kind !== 'range' || source.family === destination.family
      );
    },
    { path: ['to'], message: 'must have the family of "from": write one entry for IPv4 and one for IPv6' },
  );

export type ForwardingException = z.infer<typeof exceptionSchema>;

const tooMany = `can have at most ${maxEntries} entries: join addresses into ranges`;

export const forwardingSchema = z.array(exceptionSchema).max(maxEntries, tooMany);

export const managementFromSchema = z
  .array(sourceSchema)
  .min(1, 'would shut out all operators: name a card or a range, or leave the field out')
  .max(maxEntries, tooMany);
