/**
 * Finds the update files that a user names. Also checks that a machine can still get updates from this source
 * after it has installed such a file.
 */
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { architectureNames } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import type { BuildReport } from '../../builder/report.ts';
import { digestOfRoot } from '../../builder/signing/root-documents.ts';
import type { SourceKeys } from '../../builder/signing/source-keys.ts';

const reportName = 'build.json';
export const howToName = 'Name the folder that trivet build has filled, or an .update file in it.';

/**
 * Returns the update files of an image.
 * @param image an update file, or the output directory of a build. The directory can contain one directory
 *   for each architecture.
 * @param say prints a sentence for the user
 */
export async function findUpdates(
  image: string,
  keys: Pick<SourceKeys, 'roots' | 'unpublishedRoot'>,
  say: (text: string) => void,
): Promise<readonly string[]> {
  const found = await stat(image).catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === 'ENOENT' ? 'there is no such file or folder' : cause.message;
    throw new BuildError('publish', `${image} cannot be read: ${reason}. ${howToName}`, { cause });
  });
  if (!found.isDirectory()) return [image];
  const directories = [image, ...architectureNames.map((name) => path.join(image, name))].filter((one) =>
    existsSync(path.join(one, reportName)),
  );
  if (directories.length === 0) {
    throw new BuildError(
      'publish',
      `${image} has no ${reportName}, so it is not a finished build. ${howToName}`,
    );
  }
  const files: string[] = [];
  for (const directory of directories) {
    const report = await readReport(path.join(directory, reportName));
    checkSource(directory, report, keys, say);
    files.push(path.join(directory, report.files.update));
  }
  return files;
}

type KnownReport = Pick<BuildReport, 'name' | 'version' | 'files'> & Partial<Pick<BuildReport, 'updates'>>;

async function readReport(file: string): Promise<KnownReport> {
  try {
    const report = JSON.parse(await readFile(file, 'utf8')) as KnownReport;
    if (typeof report.files.update === 'string') return report;
    throw new Error('files.update is missing');
  } catch (cause) {
    throw new BuildError('publish', `${file} is damaged: build the image again.`, { cause });
  }
}

/**
 * Checks that the image's root document belongs to this source, because machines with this image will trust
 * that document. A report without `updates` is not checked.
 */
function checkSource(
  directory: string,
  { name, version, updates }: KnownReport,
  { roots, unpublishedRoot }: Pick<SourceKeys, 'roots' | 'unpublishedRoot'>,
  say: (text: string) => void,
): void {
  if (updates === undefined) return;
  if (updates === null) {
    say(
      `the recipe of ${name} ${version} has no update.source: machines that install it will stop looking for updates`,
    );
  } else if (
    !roots.concat(unpublishedRoot ?? []).some(({ document }) => digestOfRoot(document) === updates.root)
  ) {
    throw new BuildError(
      'publish',
      `Machines with the image in ${directory} would not trust this update source, because their image has another root document. Copy the folder "root" so that it is the same in all directories of keys, and build the image again. To move machines to another source on purpose, name the .update file.`,
    );
  }
}
