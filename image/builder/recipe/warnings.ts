/**
 * Warns about settings that are valid, but are risky or have no effect. Also refuses encrypted data without
 * an operator, which is known only after `completeRecipe` has run, and an update source without a window.
 */
import { BuildError } from '../../base/build-error.ts';
import { targetOf } from '../targets.ts';
import type { Recipe } from './schema.ts';

/** Returns one sentence for each warning. */
export function warnAbout(recipe: Recipe): string[] {
  const { warning } = targetOf(recipe.target);
  const warnings = warning === undefined ? [] : [warning];
  if (recipe.cluster?.voucher !== undefined) {
    warnings.push(
      'cluster.voucher admits one machine, but every machine with this image would have it: leave it out here, and put it onto the boot partition of that one machine (trivet flash --config)',
    );
  }
  if (recipe.cluster?.siteKey !== undefined) {
    warnings.push(
      'cluster.siteKey belongs to one site, but everybody with this image could speak for that site: leave it out here, and put it onto the boot partitions of the site (trivet flash --config)',
    );
  }
  for (const name of recipe.packages.filter((one) => one.endsWith('-microcode')))
    warnings.push(
      `packages: ${name} has no effect, so leave it out. Images for the target generic have microcode in their initrd, and virtual machines get it from their host`,
    );
  if (recipe.files.some(({ path }) => path.startsWith('/etc/cni/net.d/'))) {
    warnings.push(
      'files: the pod network does not read the files in /etc/cni/net.d, and they make this directory read-only: move them elsewhere if a service mesh must add its CNI plugin',
    );
  }
  return warnings;
}

/**
 * Refuses a recipe with encrypted data but without an operator, because only operators can open the data if
 * the TPM is lost.
 * @throws BuildError `recipe` if there is no operator.
 */
export function requireOperators({ data, operators }: Pick<Recipe, 'data' | 'operators'>): void {
  if (data.encrypt === undefined || (operators ?? []).length > 0) return;
  throw new BuildError(
    'recipe',
    'data.encrypt: the image has no operator ("operators: []"), so nobody could open the data of a machine whose TPM is lost. Name an operator, or leave "operators" out to use your own key.',
  );
}

/**
 * A site of one or two machines restarts only in a window. Without one, its update source has no effect.
 * @throws BuildError `recipe`
 */
export function requireWindow({ update, agent: { updates }, cluster }: Recipe): void {
  const isSmall = (cluster?.expect ?? 3) < 3;
  if (!isSmall || update.source === undefined || updates?.automatic === false || updates?.windows?.length)
    return;
  throw new BuildError(
    'recipe',
    'update.source: a restart interrupts a site of one or two machines, so it would never install an update. Say when it may restart, with agent: { updates: { windows: ["02:00-05:00"] } }. To start each update by hand, write automatic: false there.',
  );
}
