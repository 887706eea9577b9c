/** The images of released versions, which tests update to the current one. */

import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import {
  firstImage,
  hasCommit,
  releasedCommits,
  unpackSources,
  whyMissing,
} from '../../../image/dev/released-versions.ts';
import { makeUpdateDisk } from '../../../image/local/qemu/lab/testing/update-disk.ts';
import { type BootImage, openImage } from '../../../image/local/qemu/machine/image.ts';
import type { MachineOptions } from '../../../image/local/qemu/machine/machine.ts';
import { previousVersion } from '../../../runtime/base/previous-version.ts';
import { waitForSystem } from '../../rollback/cell.ts';
import { imageOf, installUpdate, makeMachine, type Subject } from '../../rollback/subject.ts';
import { buildRecipe, readBuildReport } from '../../trivet-command.ts';

export const release = '0.1.0';

/** The options of a test that needs the image. */
export const needsReleasedImage = { skip: whyMissing(firstImage) };

export function unpackReleasedImage(directory: string): BootImage {
  const raw = path.join(directory, 'released.raw');
  execFileSync('zstd', ['-q', '-d', firstImage, '-o', raw]);
  return openImage(raw);
}

const secondRelease = releasedCommits['0.2.0'];

/** The options of a test that calls `buildRelease`. */
export const needsHistory = {
  skip: !hasCommit(secondRelease) && `this clone lacks the commit ${secondRelease}`,
};

/** Builds a recipe of this checkout with the sources of a release. The result is kept for later runs. */
export async function buildRelease(commit: string, recipe: string): Promise<BootImage> {
  const checkout = path.resolve('out', commit);
  const copy = path.join(checkout, recipe);
  const out = path.join(checkout, 'out', path.basename(recipe, '.yaml'));
  if (existsSync(path.join(out, 'build.json')) && readFileSync(copy).equals(readFileSync(recipe)))
    return openImage(path.join(out, readBuildReport(out).files.raw));
  unpackSources(commit);
  mkdirSync(path.dirname(copy), { recursive: true });
  copyFileSync(recipe, copy);
  return openImage(await buildRecipe(recipe, { checkout, quiet: true }));
}

/**
 * Updates the disk of an older machine to the previous release, as its owner must do first.
 * @returns a disk on which that release has passed its trial
 */
export async function updateToPrevious(
  t: Test,
  subject: Subject,
  options: Pick<MachineOptions, 'copyOfDisk' | 'firmwareStrings'>,
): Promise<string> {
  const { file } = await buildRelease(releasedCommits[previousVersion], subject.first.recipe);
  const updateDisk = path.join(subject.directory, 'previous-update.raw');
  await makeUpdateDisk(file.replace(/raw$/, 'update'), updateDisk);
  const image = imageOf(await installUpdate({ ...subject, updateDisk }, options));
  const machine = await makeMachine(subject, 'previous', {
    image,
    firmwareStrings: options.firmwareStrings ?? [],
  });
  t.teardown(() => machine.close());
  await machine.powerOn();
  await waitForSystem(
    machine,
    'it is good',
    ({ version, state }) => version === previousVersion && state === 'good',
  );
  // The leader notices the end of a trial within ten seconds.
  await pause(30_000);
  await machine.powerOff();
  return machine.diskFile;
}
