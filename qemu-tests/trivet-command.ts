/** Runs the command `trivet` of this or another checkout, as a user would. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { Command } from '../runtime/testing/command.ts';
import { builderCommand } from '../runtime/testing/commands.ts';

const ownCheckout = path.resolve(import.meta.dirname, '..');

/** @returns the output. Rejects with the error output. */
export const trivet = builderCommand.with({ cwd: ownCheckout }).output;

interface BuildReport {
  readonly version: string;
  readonly files: { readonly raw: string; readonly update: string; readonly lock: string };
  readonly sizesBytes: {
    readonly zst: number;
    readonly update: number;
    readonly root: number;
    readonly uki: number;
  };
  readonly kernelVersion: string;
  readonly seconds: number;
}

export interface BuildOptions {
  /** Default: out/NAME-OF-THE-RECIPE in the checkout. */
  readonly outputDirectory?: string;
  /** The architecture to build. If the recipe has several, the image goes into a directory with this name. */
  readonly architecture?: string;
  /** Use the recipe and the builder of another checkout. */
  readonly checkout?: string;
  /** The options that choose the keys. Default: the development keys. */
  readonly keyWords?: readonly string[];
  /** Compress as for a release, because the sizes or the time are reported. */
  readonly isMeasured?: boolean;
  /** Print nothing unless the build fails. */
  readonly quiet?: boolean;
}

/** @returns the path of the raw image. */
export async function buildRecipe(recipe: string, options: BuildOptions = {}): Promise<string> {
  const { outputDirectory, architecture, quiet = false, checkout = ownCheckout } = options;
  const more = [
    // Released versions lack this option.
    ...(options.isMeasured || checkout !== ownCheckout ? [] : ['--quick']),
    ...(options.keyWords ?? (checkout === ownCheckout ? ['--development'] : [])),
    ...(outputDirectory === undefined ? [] : ['--out', outputDirectory]),
    ...(architecture === undefined ? [] : ['--arch', architecture]),
  ];
  const shown = quiet ? 'pipe' : 'inherit';
  // Each version runs only on the Node of its own lock file.
  const program = [path.resolve(checkout, 'node_modules/.bin/node'), 'image/main.ts'] as const;
  const builder = new Command('trivet', program, { cwd: checkout, stdio: ['ignore', shown, shown] });
  await builder.output(['build', recipe, ...more]);
  const out = outputDirectory ?? path.join('out', path.basename(recipe).replace(/\.ya?ml$/, ''));
  const ofArchitecture = path.resolve(checkout, out, architecture ?? '');
  const directory = existsSync(ofArchitecture) ? ofArchitecture : path.resolve(checkout, out);
  return path.join(directory, readBuildReport(directory).files.raw);
}

/** Reads the report of the build in this directory. */
export function readBuildReport(directory: string): BuildReport {
  return JSON.parse(readFileSync(path.join(directory, 'build.json'), 'utf8')) as BuildReport;
}
