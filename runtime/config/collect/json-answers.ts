/**
 * Reads JSON answers of metadata services. Every field may be missing or have another type than documented.
 */
import * as z from 'zod';
import { MetadataError } from './metadata-error.ts';
import { askMetadata, type MetadataServer, type Question } from './metadata-http.ts';

/** A string. Any other value becomes undefined. */
export const text = z.string().optional().catch(undefined);
/** Some clouds identify machines by numbers, others by strings. */
export const id = z.union([z.string(), z.number()]).transform(String).optional().catch(undefined);
export const tagList = z.array(z.string()).default([]).catch([]);

/**
 * Throws `MetadataError` if the bytes are not JSON or do not fit the schema.
 * @param subject the beginning of the error message
 */
export function parseJson<Schema extends z.ZodType>(
  schema: Schema,
  bytes: Uint8Array,
  subject: string,
): z.infer<Schema> {
  try {
    return schema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
  } catch {
    throw new MetadataError(`${subject} is not the JSON that was expected`, false);
  }
}

/**
 * Requests a JSON document that exists for every machine. A 404 counts as temporary, because some services do
 * not know a machine yet when it has just started. Rejects with `MetadataError`.
 */
export async function askJson<Schema extends z.ZodType>(
  server: MetadataServer,
  schema: Schema,
  question: Question,
): Promise<z.infer<Schema>> {
  const answer = await askMetadata(server, question);
  if (answer === null) throw new MetadataError(`${server.name}: 404 for ${question.path}`, true);
  return parseJson(schema, answer, `${server.name}: the answer`);
}

export function bytesOf(value: string | undefined): Buffer | null {
  return value === undefined ? null : Buffer.from(value, 'utf8');
}
