/** `trivet recipe new NAME`: writes a small recipe that extends a published one and has its own secret. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { newestEdition } from '../../runtime/config/release-schema.ts';
import { BuildError } from '../base/build-error.ts';
import { findComposeFiles } from '../builder/application/compose/load/load-project.ts';
import { findRecipe, publishedRecipe } from '../builder/recipe/find-recipe.ts';
import { recipeFields } from '../builder/recipe/schema.ts';

const secretBytes = 16;

/** @param base the name of a published recipe */
export async function newRecipe(name: string, base: string): Promise<void> {
  const checked = recipeFields.shape.name.safeParse(name);
  if (!checked.success)
    throw new BuildError('usage', `${name}: the name ${checked.error.issues[0]?.message}`);
  // If there is no such recipe, findRecipe throws an error that lists the existing recipes.
  if (publishedRecipe(base) === null) findRecipe(base);
  const file = `${name}.yaml`;
  // An override file is for the developer's computer.
  const [compose] = (await findComposeFiles('.')).map((one) => path.basename(one));
  const application =
    compose === undefined
      ? ''
      : `# Its services run on the cluster (docs/compose.md).\ncompose: ${compose}\n`;
  const text = `# Build it: trivet build ${file}
# Its settings, with the inherited ones: trivet recipe show ${file}
# All fields: docs/recipe-fields.md in Trivet's package or sources.
extends: ${base}
name: ${name}
${application}# The newest defaults for workloads.
edition: ${newestEdition}
# Manifests that the cluster would refuse stop the build.
strict: true
# Partitions never grow. These sizes leave room for ten years of kernels (esp), and of the system with its
# container images (two slots).
sizes: { esp: 512M, slot: 1G }

cluster:
  name: ${name}
  # Machines with this secret may join the cluster. Keep it private.
  secret: ${randomBytes(secretBytes).toString('hex')}
  # New machines start the cluster when this many have found each other. Use 1 for a single machine.
  expect: 3
`;
  try {
    // The file contains a secret.
    writeFileSync(file, text, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    const exists = (error as NodeJS.ErrnoException).code === 'EEXIST';
    throw exists
      ? new BuildError('usage', `${file} exists already: choose another name, or delete the file`)
      : error;
  }
  process.stdout.write(
    `${file} is ready, with a secret of its own${compose ? ` and ${compose}` : ''}. Next: trivet build ${file}\nTo run it on this computer first: sudo trivet up ${file}\n`,
  );
}
