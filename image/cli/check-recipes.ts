/** `trivet recipe check`: finds the faults of recipes without building them. */

import { alignColumns } from '../../runtime/cli/align-columns.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { version as builderVersion } from '../base/checkout.ts';
import type { ComposeSummary } from '../builder/application/compose/convert/summary.ts';
import {
  describeMemory,
  type MemoryNeeds,
  memoryNeedsOf,
  warnAboutMemory,
} from '../builder/application/memory-needs.ts';
import { readPrevious } from '../builder/application/previous/read-previous.ts';
import { describeRemovals, type Removals } from '../builder/application/previous/removals.ts';
import { resolveApplication } from '../builder/application/resolve-application.ts';
import { planImage } from '../builder/plan/plan.ts';
import { faultsOf, readRecipe } from '../builder/recipe/parse.ts';
import { requireWindow, warnAbout } from '../builder/recipe/warnings.ts';
import { refuseExampleSecret, withSecret } from '../builder/signing/complete-recipe.ts';
import { explainMissingKeys, findKeys } from '../builder/signing/find-keys.ts';

interface Passed {
  readonly ok: true;
  readonly recipe: string;
  readonly images: readonly {
    readonly file: string;
    readonly architecture: string;
    readonly target: string;
  }[];
  readonly warnings: readonly string[];
  /** The fields of the recipe that only a build can check, because checking them needs Debian's packages. */
  readonly unchecked: readonly string[];
  readonly memory: MemoryNeeds;
  readonly compose?: ComposeSummary | undefined;
  /** Only with `--previous`. */
  readonly update?: Removals | undefined;
}

interface Failed {
  readonly ok: false;
  readonly recipe: string;
  /** `line` is null, and `field` is empty, if the fault is not in the text of a recipe. */
  readonly faults: readonly {
    readonly file: string;
    readonly line: number | null;
    readonly field: string;
    readonly message: string;
  }[];
}

/**
 * Checks all recipes, even if one of them has faults. With `json`, also prints the faults as JSON.
 * @throws BuildError with the faults of all recipes
 */
export async function checkRecipes(
  files: readonly string[],
  json: boolean,
  previous?: string,
): Promise<void> {
  const reports: (Passed | Failed)[] = [];
  const errors: BuildError[] = [];
  for (const file of files) {
    try {
      const report = await checkRecipe(file, previous);
      reports.push(report);
      if (!json) printReport(report);
    } catch (error) {
      if (!(error instanceof BuildError)) throw error;
      reports.push(failureOf(file, error));
      errors.push(error);
    }
  }
  if (json) process.stdout.write(`${JSON.stringify(files.length === 1 ? reports[0] : reports, null, 2)}\n`);
  const [first] = errors;
  if (first !== undefined) throw new BuildError(first.code, errors.map(({ message }) => message).join('\n'));
}

async function checkRecipe(file: string, previous: string | undefined): Promise<Passed> {
  const read = await readRecipe(file);
  refuseExampleSecret(read, file);
  const keys = await findKeys(read.recipe, file);
  const parsed = { ...read, ...(keys !== null && (await withSecret(read, keys))) };
  const { recipe } = parsed;
  requireWindow(recipe);
  const warnings = warnAbout(recipe);
  // A check needs no keys, so that it can run for a change that nobody has reviewed yet.
  if (keys === null && recipe.keyFingerprint !== undefined) warnings.push(explainMissingKeys(recipe, file));
  const access = { cache: openCache(), offline: false, environment: process.env };
  const {
    removals,
    compose,
    recipe: resolved,
  } = await resolveApplication(parsed, file, {
    ...access,
    previous: previous === undefined ? undefined : await readPrevious(previous, access),
    architecture: null,
    lock: null,
    warn: (text) => warnings.push(text),
  });
  const images = recipe.architecture.map((architecture) => {
    const plan = planImage(parsed, builderVersion, architecture);
    return { file: `${plan.fileName}.raw`, architecture, target: plan.target.name };
  });
  const unchecked = [
    ...(['packages', 'enable'] as const).filter((field) => recipe[field].length > 0),
    ...(recipe.pullImages || resolved.images.some(({ archive }) => archive === undefined) ? ['images'] : []),
  ];
  const memory = memoryNeedsOf(resolved);
  warnings.push(...warnAboutMemory(recipe, memory));
  return { ok: true, recipe: file, images, warnings, unchecked, memory, compose, update: removals };
}

function failureOf(recipe: string, error: BuildError): Failed {
  const known = faultsOf(error);
  const faults = known.length > 0 ? known : [{ file: recipe, line: null, field: '', message: error.message }];
  return { ok: false, recipe, faults };
}

function printReport({ recipe, images, warnings, unchecked, memory, compose, update }: Passed): void {
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
  const lines = images.map((image) => `  ${image.file} (${image.target}, ${image.architecture})\n`);
  lines.push(...describeMemory(memory).map((line) => `${line}\n`));
  if (unchecked.length > 0)
    lines.push(
      `Not checked before the build: whether Debian has the packages and units for ${unchecked.join(', ')}\n`,
    );
  if (update !== undefined) lines.push(`${describeRemovals(update)}\n`);
  if (compose !== undefined) lines.push(...describeProject(compose).map((line) => `${line}\n`));
  process.stdout.write(`${recipe} is in order; it builds\n${lines.join('')}`);
}

/** A check pulls and builds nothing, so it does not know the volumes and health checks of such images. */
function describeProject({ ports, volumes, unjudged }: ComposeSummary): readonly string[] {
  const table = (titles: readonly string[], rows: readonly object[]) =>
    rows.length === 0 ? [] : ['', ...alignColumns([titles, ...rows.map(Object.values)])];
  const limit = `A trial notices only a crash of these services, unless their images have a HEALTHCHECK: ${unjudged.join(', ')}`;
  return [
    ...(ports.length === 0 ? ['', 'No port is published.'] : table(['PORT', 'SERVICE'], ports)),
    ...table(['VOLUME', 'SIZE', 'COPIES', 'FIRST CONTENT'], volumes),
    ...(unjudged.length === 0 ? [] : ['', limit]),
  ];
}
