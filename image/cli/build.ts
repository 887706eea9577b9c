/** `trivet build RECIPE`: builds the images of a recipe, and reports progress, sizes and times. */

import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { type ExtraFormat, extraFormats } from '../../runtime/base/formats/names.ts';
import { oneLine, writeUnfiltered } from '../../runtime/base/terminal-output.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import type { ArchitectureName } from '../base/architecture.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { Progress } from '../base/progress.ts';
import { buildImage } from '../builder/build.ts';
import { formatPackageReport } from '../builder/linux-package/build-package.ts';
import { findRecipe } from '../builder/recipe/find-recipe.ts';
import { readRecipe } from '../builder/recipe/parse.ts';
import { type BuildReport, formatReport } from '../builder/report.ts';
import { keepOutOfGit } from '../builder/secrets/keep-out-of-git.ts';
import { keyPlaceOf } from '../builder/signing/build-keys.ts';
import { applyMirrorOptions } from './mirror-options.ts';

export async function buildCommand(input: Input): Promise<void> {
  applyMirrorOptions(input);
  const recipe = findRecipe(input.args[0] ?? '');
  const [format, exportDirectory] = [input.text('format'), input.text('exportInputs')];
  const name = path.basename(recipe).replace(/\.ya?ml$/, '');
  const outputDirectory = input.text('out') ?? path.join('out', name);
  if (input.flag('local')) return await buildLocal(recipe, input, path.join(outputDirectory, 'local'));
  // Standard output is reserved for the report, so progress goes to standard error.
  const announce = process.stderr.isTTY
    ? (line: string) => writeUnfiltered(process.stderr, `${oneLine(line)}\r`)
    : undefined;
  const formats = format === undefined ? null : parseFormats(format);
  const architectures = await chooseArchitectures(recipe, input);
  if (exportDirectory !== undefined)
    await mkdir(exportDirectory, { recursive: true }).catch(({ code }: NodeJS.ErrnoException) => {
      throw new BuildError(
        'directory',
        `--export-inputs ${exportDirectory}: the folder cannot be created (${code}). Choose another one.`,
      );
    });
  for (const architecture of architectures.chosen) {
    // If the recipe has several architectures, each image gets a subdirectory, even if only one is built.
    const directory =
      architectures.all.length > 1 ? path.join(outputDirectory, architecture) : outputDirectory;
    if (architectures.chosen.length > 1) process.stderr.write(`${architecture}\n`);
    const progress = new Progress((line) => process.stderr.write(`${line}\n`), announce);
    const report = await buildImage({
      recipeFile: recipe,
      architecture,
      outputDirectory: directory,
      lockFile: input.text('lock') ?? null,
      previousFile: input.text('previous'),
      inputsDirectory: input.text('inputs'),
      exportDirectory,
      offline: input.flag('offline'),
      keys: keyPlaceOf(input.text('keys'), input.flag('development')),
      fromKeys: keyPlaceOf(input.text('fromKeys'), input.flag('fromDevelopment')),
      isPlain: input.flag('plain'),
      formats,
      isQuick: input.flag('quick'),
      progress,
    });
    // The images have the cluster's secret, and the default folder is usually in the project's repository.
    if (input.text('out') === undefined) keepOutOfGit(outputDirectory);
    if (input.flag('json')) process.stdout.write(`${JSON.stringify(report, null, 2)}\n`);
    else if ('slot' in report) {
      process.stdout.write(formatReport(report, directory));
      process.stderr.write(suggestNext(directory, report.files));
    } else {
      process.stdout.write(formatPackageReport(report, directory));
      process.stderr.write(`\nOn the machine:  sudo ./${report.files.run} install\n`);
    }
  }
}

async function buildLocal(recipe: string, input: Input, directory: string): Promise<void> {
  const json = input.flag('json');
  const { readLocalRecipe } = await import('../local/up/read-local-recipe.ts');
  const { writeLocalUpdate } = await import('../local/up/slots/pack-version.ts');
  const update = await writeLocalUpdate(await readLocalRecipe(openCache(), recipe), directory);
  if (input.text('out') === undefined) keepOutOfGit(directory);
  process.stdout.write(`${json ? JSON.stringify({ update }, null, 2) : update}\n`);
  if (!json) process.stderr.write(`\nInstall it:  trivet update install ${update} --all\n`);
}

/**
 * Returns the next commands to try. The caller prints them to standard error, because the last line of
 * standard output must be the path of the image, which scripts read.
 */
function suggestNext(directory: string, { raw, zst, iso }: BuildReport['files']): string {
  const at = (name: string): string => path.join(directory, name);
  return `\nTry it:    trivet boot ${at(raw)}\nWrite it:  trivet flash ${at(iso ?? zst)}\n`;
}

async function chooseArchitectures(
  recipe: string,
  input: Input,
): Promise<{
  readonly all: readonly ArchitectureName[];
  readonly chosen: readonly ArchitectureName[];
}> {
  const all = (await readRecipe(recipe)).recipe.architecture;
  const wanted = input.text('arch')?.split(',') ?? all;
  const unknown = wanted.find((name) => !all.some((own) => own === name));
  if (unknown !== undefined) {
    throw new BuildError('usage', `--arch ${unknown}: the recipe ${recipe} is for ${all.join(' and ')}.`);
  }
  const chosen = all.filter((name) => wanted.includes(name));
  if (input.text('lock') !== undefined && chosen.length > 1) {
    throw new BuildError('usage', `--lock works for one image only: add --arch ${all.join(' or --arch ')}.`);
  }
  return { all, chosen };
}

/**
 * Reads the names of formats. `raw` is accepted but has no effect, because the raw image is always written.
 */
function parseFormats(text: string): ExtraFormat[] {
  const names = text.split(',').map((name) => name.trim());
  const known: readonly string[] = ['raw', ...extraFormats];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new BuildError(
      'usage',
      `--format ${text}: there is no format "${unknown}"; name one or more of these, with commas: ${known.join(', ')}`,
    );
  }
  return extraFormats.filter((format) => names.includes(format));
}
