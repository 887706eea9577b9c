/**
 * Adds the public half of the user's operator key to a recipe without the field `operators`. Operators may
 * send requests to the machines from outside the cluster. The public key becomes part of the recipe beside
 * the image, so anybody can build the image again without the private key.
 */
import {
  OperatorKeyError,
  operatorFingerprint,
  personalDirectory,
  provideOperatorKey,
} from '../../../runtime/cluster/operator/operator-key.ts';
import { BuildError } from '../../base/build-error.ts';
import type { ParsedRecipe } from '../recipe/parse.ts';
import { withOperators } from '../recipe/resolve.ts';

/** The name that certificates and kubeconfigs use for the person who builds the image. */
const operatorName = 'operator';

/**
 * @param keyDirectory the directory with the operator's key. Null if the image is signed with the public
 * development keys. In that case, the operator's key is kept in the user's own configuration directory,
 * because this key must stay secret.
 * @param say prints a sentence for the user.
 * @throws BuildError `keys` when the operator's key cannot be read or created.
 */
export function addOperator(
  parsed: ParsedRecipe,
  keyDirectory: string | null,
  say: (text: string) => void,
): ParsedRecipe {
  if (parsed.recipe.operators !== undefined) return parsed;
  try {
    const { file, publicKey, made } = provideOperatorKey(keyDirectory ?? personalDirectory());
    if (made) {
      say(
        `made an operator key, ${file} (${operatorFingerprint(publicKey)}): it gives full access to the machines of this image (trivet status --server, trivet kubeconfig)`,
      );
    }
    return withOperators(parsed, [{ name: operatorName, key: publicKey }]);
  } catch (cause) {
    if (!(cause instanceof OperatorKeyError)) throw cause;
    const text = `${cause.message} To build an image without an operator, write "operators: []" into the recipe.`;
    throw new BuildError('keys', text, { cause });
  }
}
