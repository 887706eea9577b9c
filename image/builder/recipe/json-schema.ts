/**
 * The recipe's schema for editors (JSON Schema, draft 2020-12). It lacks the rules that only code can check.
 */
import * as z from 'zod';
import { recipeSchema } from './conflicts.ts';

/** The content of `recipes/recipe.schema.json`, with a line end. */
export function recipeJsonSchema(): string {
  const schema = z.toJSONSchema(recipeSchema, { io: 'input', unrepresentable: 'any' });
  return `${JSON.stringify({ ...schema, title: 'Trivet recipe' }, null, 2)}\n`;
}
