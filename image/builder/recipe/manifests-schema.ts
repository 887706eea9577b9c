/** The schema of a recipe's manifests, the objects that the cluster applies to its own Kubernetes API. */
import * as z from 'zod';

export const manifestsSchema = z
  .array(
    z.union([z.string().min(1), z.strictObject({ content: z.string() })], {
      error: 'must be the path of a file or folder, or a map with the text: { content: … }',
    }),
  )
  .default([])
  .describe(
    'Kubernetes objects that the cluster creates and keeps up to date by itself. Each item is the path of a YAML or JSON file, or of a folder with such files, relative to the recipe. To give the text inline, use `{ content: … }`. For archives and Git repositories, use `agent.manifests.sources`.',
  );

export type RecipeManifests = z.infer<typeof manifestsSchema>;
