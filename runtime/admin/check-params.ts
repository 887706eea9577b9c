/** Validates the parameters of a request. */
import type * as z from 'zod';
import { AdminRefusal } from './server.ts';

/** Throws an `AdminRefusal` that names each invalid field. */
export function checkParams<Schema extends z.ZodType>(schema: Schema, params: unknown): z.infer<Schema> {
  const checked = schema.safeParse(params);
  if (checked.success) return checked.data;
  const problems = checked.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
  throw new AdminRefusal('invalid', problems.join('; '));
}
