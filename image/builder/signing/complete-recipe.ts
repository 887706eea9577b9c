/**
 * Adds to a recipe what it takes from the keys: the enrolment secret, the keys' fingerprint, and the public
 * key of the operator. They become part of the recipe beside the image, which so builds again without keys.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import {
  operatorKeyFile,
  operatorPublicFile,
  personalDirectory,
} from '../../../runtime/cluster/operator/key-directories.ts';
import {
  OperatorKeyError,
  operatorFingerprint,
  provideOperatorKey,
  readOperatorKey,
} from '../../../runtime/cluster/operator/operator-key.ts';
import { type Operator, operatorsSchema } from '../../../runtime/config/operators-schema.ts';
import { BuildError } from '../../base/build-error.ts';
import type { ParsedRecipe } from '../recipe/parse.ts';
import { fingerprintOfDirectory } from './find-keys.ts';
import { readKeyFile } from './key-files.ts';
import { readSecret, secretFile } from './shared-secrets.ts';

/** The secret of images with development keys, unless their recipe has one. Everybody knows it. */
export const exampleSecret = 'change-me-before-anything-real';

/** The name that certificates and kubeconfigs use for the person who builds the image. */
const operatorName = 'operator';

/**
 * @param directory the directory of the keys; null for the development keys
 * @param say prints a sentence for the user
 * @throws BuildError `keys`
 */
export async function completeRecipe<Parsed extends ParsedRecipe>(
  parsed: Parsed,
  directory: string | null,
  say: (text: string) => void,
): Promise<Parsed> {
  const { recipe, written } = await withSecret(parsed, directory);
  const fields = {
    keyFingerprint: directory === null ? undefined : await fingerprintOfDirectory(directory),
    operators: recipe.operators ?? (await defaultOperators(directory, say)),
  };
  return {
    ...parsed,
    recipe: { ...recipe, ...fields, ...(directory !== null && { keys: path.resolve(directory) }) },
    written: { ...written, ...fields, operators: written.operators ?? fields.operators },
  };
}

/** @throws BuildError `keys` if the cluster needs a secret, and the directory has none */
export async function withSecret(parsed: ParsedRecipe, directory: string | null): Promise<ParsedRecipe> {
  const { recipe, written } = parsed;
  const { cluster } = recipe;
  if (cluster === undefined || (cluster.secret ?? cluster.token) !== undefined) return parsed;
  const secret = directory === null ? exampleSecret : await readSecret(directory);
  if (secret === undefined)
    throw new BuildError(
      'keys',
      `The recipe has no cluster.secret, and ${directory} has no file "${secretFile}". Copy that file from your backup of the keys. If these keys never had one, run: trivet keys complete --dir ${directory}`,
    );
  return {
    recipe: { ...recipe, cluster: { ...cluster, secret } },
    written: { ...written, cluster: { ...(written.cluster as object), secret } },
  };
}

/** @throws BuildError `recipe` */
export function refuseExampleSecret({ recipe }: ParsedRecipe, recipeFile: string): void {
  if (recipe.cluster?.secret !== exampleSecret) return;
  throw new BuildError(
    'recipe',
    `${recipeFile}: cluster.secret is the example, with which anybody could join the cluster. Remove the line, so that the build takes the secret from your keys. Only --development uses the example.`,
  );
}

/** Even with the development keys, the operator's key stays secret. So it is the user's personal one. */
async function defaultOperators(directory: string | null, say: (text: string) => void): Promise<Operator[]> {
  try {
    if (directory !== null) return await readOperator(directory);
    const { file, publicKey, made } = provideOperatorKey(personalDirectory());
    if (made)
      say(
        `made an operator key, ${file} (${operatorFingerprint(publicKey)}): it gives full access to the machines of this image (trivet status --server, trivet kubeconfig)`,
      );
    return [{ name: operatorName, key: publicKey }];
  } catch (cause) {
    if (!(cause instanceof OperatorKeyError)) throw cause;
    const text = `${cause.message} To build an image without an operator, write "operators: []" into the recipe.`;
    throw new BuildError('keys', text, { cause });
  }
}

/** The public half is enough, so that a build server needs no access to the machines. */
async function readOperator(directory: string): Promise<Operator[]> {
  if (existsSync(path.join(directory, operatorKeyFile)))
    return [{ name: operatorName, key: readOperatorKey(directory).publicKey }];
  const file = path.join(directory, operatorPublicFile);
  const key = existsSync(file) ? (await readKeyFile(file)).trim() : '';
  const { data } = operatorsSchema.safeParse([{ name: operatorName, key }]);
  if (data !== undefined) return data;
  throw new OperatorKeyError(
    `${file} is missing or damaged. Copy it from your backup of the keys. If these keys never had one, run "trivet keys complete --dir ${directory}".`,
  );
}
