/** The schema of a recipe's field `compose`. A fleet's `application.yaml` has the same field. */
import * as z from 'zod';

const pathsSchema = z.union([z.string().min(1), z.array(z.string().min(1)).min(1)]);

const secretSchema = z.strictObject({
  secret: z
    .string()
    .regex(/^([a-z0-9.-]+\/){1,2}[\w.-]+$/, 'must be SECRET/KEY or NAMESPACE/SECRET/KEY, such as db/password')
    .describe('A value from `secrets`, as SECRET/KEY or NAMESPACE/SECRET/KEY. Each site fills in its own.'),
});

const optionsSchema = z.strictObject({
  files: pathsSchema.describe(
    'Compose files, relative to the recipe. Later ones override earlier ones. A folder stands for its compose.yaml and compose.override.yaml.',
  ),
  profiles: z.array(z.string().min(1)).optional().describe('The profiles whose services run.'),
  envFiles: pathsSchema
    .optional()
    .describe('Files with variables. The default is `.env` beside the first file.'),
  variables: z
    .record(z.string(), z.union([z.string(), z.number(), z.boolean(), secretSchema]))
    .optional()
    .describe(
      'Values for the variables in the files. They override the shell and `.env`, and can use a site’s values and generated secrets.',
    ),
  namespace: z
    .string()
    .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'must be lower-case letters, digits and hyphens')
    .optional()
    .describe('The namespace of the objects. The default is `default`.'),
});

export const composeSchema = z
  .union([pathsSchema, optionsSchema], {
    error: 'must be the path of a Compose file, a list of them, or a map with "files"',
  })
  .optional()
  .describe('Compose files, whose services the cluster runs. A path or a list of paths stands for `files`.');

export type RecipeCompose = NonNullable<z.infer<typeof composeSchema>>;
export type ComposeOptions = z.infer<typeof optionsSchema>;

/** Returns the long form, with each path changed by `move`. */
export function composeOptionsOf(written: RecipeCompose, move: (path: string) => string) {
  const options: ComposeOptions =
    typeof written === 'string' || Array.isArray(written) ? { files: written } : written;
  const { files, envFiles, ...rest } = options;
  return {
    ...rest,
    files: [files].flat().map(move),
    ...(envFiles && { envFiles: [envFiles].flat().map(move) }),
  };
}
