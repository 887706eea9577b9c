/** Prepares a scenario: the image, and machines that are removed when the test ends. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { oncePerRun } from '../../../image/base/cache/testing/once-per-run.ts';
import { Lab, type LabOptions } from '../../../image/local/qemu/lab/lab.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { configCredential, emulatedTiming } from '../../../image/local/qemu/machine/config-credential.ts';
import { type BootImage, openImage } from '../../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { untilRead } from '../../../runtime/admin/testing/cluster-waits.ts';
import { buildRecipe, readBuildReport } from '../../trivet-command.ts';
import { qemuCluster } from './qemu-cluster.ts';

export const recipe = 'recipes/cloud-x86_64.yaml';
/** The recipe of an image with which one machine forms a cluster. */
export const aloneRecipe = 'qemu-tests/scenarios/testing/alone.yaml';

/** Options of a lab whose machines get the timing that `trivet boot` uses without KVM. */
export const calm = { firmwareStrings: configCredential(emulatedTiming) };

/**
 * The time limit for three machines to form a cluster. It is long, because they boot at the same time on two
 * cores, without KVM and beside other work.
 */
export const formingLimitSeconds = 1_500;

/** The time limit for one machine from power-on until its agent is a member again. */
export const returnLimitSeconds = 900;

/** The time limit from the loss of a machine until the cluster has repaired itself. */
export const repairLimitSeconds = 360;

/**
 * Opens the image of a recipe. The first test of a run that needs the image builds it. With
 * `TRIVET_IMAGE_IS_BUILT=1`, the image in out/ is used as it is.
 */
export async function stageImage(of = recipe): Promise<BootImage> {
  if (process.env.TRIVET_IMAGE_IS_BUILT !== '1')
    return openImage(await oncePerRun(of, () => buildRecipe(of, { quiet: true })));
  const directory = path.join('out', path.basename(of, '.yaml'));
  return openImage(path.join(directory, readBuildReport(directory).files.raw));
}

export function runMtools(program: string, words: readonly string[]): void {
  execFileSync(program, words, { env: { ...process.env, MTOOLS_SKIP_CHECK: '1' }, stdio: 'ignore' });
}

/**
 * Copies the image into the directory, and writes files to its boot partition.
 * @param files their contents, by their names
 */
export function withBootFiles(
  image: BootImage,
  directory: string,
  files: Readonly<Record<string, string>>,
): BootImage {
  const card = path.join(directory, 'card.raw');
  copyFileSync(image.file, card);
  for (const [name, text] of Object.entries(files)) {
    const file = path.join(directory, name);
    writeFileSync(file, text);
    runMtools('mcopy', ['-o', '-i', `${card}@@1M`, file, `::${name}`]);
  }
  return { ...image, file: card };
}

/** Builds the recipe with another enrolment secret. */
export async function strangersImage(t: Test): Promise<BootImage> {
  return openImage(await buildVariant(t, [[/^( +secret: ).*$/m, '$1the secret of somebody else']]));
}

/**
 * Builds the recipe with some of its lines replaced. The files are removed after the test.
 * @returns the path of the image. Its other files are beside it.
 */
export async function buildVariant(
  t: Test,
  replacements: readonly (readonly [RegExp, string])[],
): Promise<string> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  let text = readFileSync(recipe, 'utf8');
  for (const [pattern, replacement] of replacements) {
    if (!pattern.test(text)) throw new Error(`${recipe} has no line ${pattern} to replace`);
    text = text.replace(pattern, replacement);
  }
  const variant = path.join(directory, 'variant.yaml');
  writeFileSync(variant, text);
  return buildRecipe(variant, { outputDirectory: path.join(directory, 'out'), quiet: true });
}

/** A line replacement to pass to `buildVariant`. With it, one machine forms a cluster. */
export const alone = [/^( +expect: ).*$/m, '$11'] as const;

/** Makes a directory that is removed after the test, unless the test has failed. */
export function stageDirectory(t: Test): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => {
    if (t.passing()) rmSync(directory, { recursive: true, force: true });
    else t.comment(`the test's files are kept in ${directory}`);
  });
  return directory;
}

/** Opens a lab that is closed after the test. If the test has failed, the machines' consoles are shown. */
export function stageLab(t: Test, image: BootImage, options: Omit<LabOptions, 'image'>): Lab {
  const lab = Lab.open({ image, ...options });
  t.teardown(async () => {
    const passing = t.passing();
    if (!passing) t.comment(`${lab.report()}\nThe consoles are kept in ${lab.directory}`);
    await lab.close({ keepFiles: !passing });
  });
  return lab;
}

/** Waits until a line on the machine's console matches. */
export async function waitForConsole(machine: Machine, pattern: RegExp, limitSeconds: number): Promise<void> {
  await waitUntil(
    {
      what: `the console of ${machine.name} has a line that matches ${pattern}`,
      limitSeconds,
      report: () => machine.report(),
    },
    async () => (machine.console.lines.some((line) => pattern.test(line)) ? true : null),
  );
}

/** Reads a key. Tries again if the request fails, for example while the machine knows no leader. */
export function readKey(machine: Machine, key: string): Promise<string | null> {
  return untilRead(qemuCluster([machine]), machine, key);
}
