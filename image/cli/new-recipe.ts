/** `trivet recipe new NAME`: writes a recipe without secrets, and makes its keys outside of the project. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { stringify } from 'yaml';
import { personalKeysDirectory } from '../../runtime/cluster/operator/key-directories.ts';
import { edition } from '../../runtime/config/release-schema.ts';
import { BuildError } from '../base/build-error.ts';
import { findComposeFiles } from '../builder/application/compose/load/load-project.ts';
import { findRecipe, publishedRecipe } from '../builder/recipe/find-recipe.ts';
import { recipeFields } from '../builder/recipe/schema.ts';
import { fingerprintOfDirectory } from '../builder/signing/find-keys.ts';
import { createKeyDirectory } from '../builder/signing/key-directory.ts';

const sizes = `# Partitions never grow. These sizes leave room for ten years of kernels (esp), and of the system with its
# container images (two slots).
sizes: { esp: 512M, slot: 1G }
`;

/** @param base the name of a published recipe */
export async function newRecipe(name: string, base: string): Promise<void> {
  const checked = recipeFields.shape.name.safeParse(name);
  if (!checked.success)
    throw new BuildError('usage', `${name}: the name ${checked.error.issues[0]?.message}`);
  // If there is no such recipe, findRecipe throws an error that lists the existing recipes.
  if (publishedRecipe(base) === null) findRecipe(base);
  const file = `${name}.yaml`;
  if (existsSync(file))
    throw new BuildError('usage', `${file} exists already: choose another name, or delete the file`);
  // An override file is for the developer's computer.
  const [compose] = (await findComposeFiles('.')).map((one) => path.basename(one));
  const application =
    compose === undefined
      ? ''
      : `# Its services run on the cluster (docs/compose.md).\ncompose: ${compose}\n`;
  const keys = unusedDirectory(name);
  await createKeyDirectory(keys, new Date());
  // A name such as 007 needs quotes.
  const quoted = stringify(name).trim();
  const text = `# Build it: trivet build ${file}
# Its settings, with the inherited ones: trivet recipe show ${file}
# All fields: docs/recipe-fields.md in Trivet's package or sources.
extends: ${base}
name: ${quoted}
${application}# Names the keys, which are outside of this folder, with the cluster's secret: trivet keys show
keyFingerprint: ${await fingerprintOfDirectory(keys)}
# The format of this file.
edition: ${edition}
# Manifests that the cluster would refuse stop the build.
strict: true
${base === 'linux' ? '' : sizes}
cluster:
  name: ${quoted}
  # New machines start the cluster when this many have found each other. Use 1 for a single machine.
  expect: 3
`;
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (error) {
    rmSync(keys, { recursive: true });
    throw error;
  }
  process.stdout.write(
    `${file} is ready${compose ? `, with ${compose}` : ''}. It has no secret, so you can commit it.
Its keys and the cluster's secret are in ${keys}. Back that directory up: without it, you cannot update your machines.

To run it on this computer: sudo trivet up ${file}
To build its image:         trivet build ${file}
`,
  );
}

/** Another project can have a recipe with the same name. */
function unusedDirectory(name: string): string {
  for (let number = 1; ; number += 1) {
    const directory = path.join(personalKeysDirectory(), number === 1 ? name : `${name}-${number}`);
    if (!existsSync(directory)) return directory;
  }
}
