/**
 * The result of `trivet config collect`, a file for the agent. Everything is in one JSON object, so that the
 * whole file can be replaced in one step. Instance names come from the network and appear in messages, so
 * they are shortened and cleaned here.
 */
import * as z from 'zod';
import { orNull } from '../../base/or-null.ts';
import type { Sight } from '../layers.ts';
import { tagsSchema } from './tags.ts';

/**
 * The limit for user data, both before and after unpacking. Most clouds allow no more, and a configuration
 * needs far less.
 */
export const userDataLimitBytes = 64 * 1024;

const sightSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('text'), text: z.string().max(userDataLimitBytes) }),
  z.strictObject({ kind: z.literal('nothing'), note: z.string(), isOverlooked: z.boolean().optional() }),
  z.strictObject({ kind: z.literal('away'), note: z.string() }),
  z.strictObject({ kind: z.literal('unreadable'), problem: z.string() }),
]) satisfies z.ZodType<Sight>;

const collectedSchema = z.strictObject({
  /** For messages: "user data of EC2". */
  place: z.string(),
  sight: sightSchema,
  /** Null if the tags could not be read. */
  tags: tagsSchema.nullable(),
});

export type Collected = Readonly<z.infer<typeof collectedSchema>>;

export function encodeCollected(collected: Collected): string {
  return `${JSON.stringify(collected)}\n`;
}

/** Returns null if the text does not have the form that `encodeCollected` writes. */
export function decodeCollected(text: string): Collected | null {
  return orNull(() => collectedSchema.parse(JSON.parse(text)));
}

/** Makes a name from a platform safe to print. Null if nothing is left of it. */
export function cleanName(name: string | Buffer | null | undefined): string | null {
  const clean = (name ?? '')
    .toString()
    .replace(/[^\x21-\x7e]+/g, ' ')
    .trim()
    .slice(0, 128);
  return clean === '' ? null : clean;
}
