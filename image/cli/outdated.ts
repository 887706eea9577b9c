/** `trivet outdated IMAGE`: says whether Debian has newer packages than those in an image's lock file. */
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { readLock } from '../builder/packages/lock.ts';
import { Mirrors } from '../builder/packages/mirrors/mirrors.ts';
import { findNewerPackages, type PackageReport } from '../builder/packages/newer-packages.ts';

const exitCodes = { current: 0, security: 3, other: 4 } as const;
const endings = /\.(raw(\.zst)?|update|(lock|cdx|spdx)\.json)$/;

export async function checkOutdated(
  file: string,
  json: boolean,
  mirrors = new Mirrors(),
  cache = openCache(),
): Promise<{ readonly text: string; readonly exitCode: number }> {
  if (!endings.test(file) && !file.endsWith('.json'))
    throw new BuildError(
      'usage',
      `${file} is neither an image nor a lock file: name the .lock.json file that "trivet build" has written.`,
    );
  const { image, base, extra, images, libraries } = await readLock(file.replace(endings, '.lock.json'));
  const installed = [...base, ...extra, ...libraries, ...images.flatMap(({ packages }) => packages)];
  const report = await findNewerPackages(cache, mirrors, installed);
  const { packages } = report;
  const status = packages.some(({ security }) => security)
    ? 'security'
    : packages.length > 0
      ? 'other'
      : 'current';
  const text = json
    ? JSON.stringify({ image, status, ...report }, null, 2)
    : format(`${image.name} ${image.version}`, report);
  return { text: `${text}\n`, exitCode: exitCodes[status] };
}

function format(title: string, { checked, securityListDate, packages, warnings }: PackageReport): string {
  const urgent = packages.filter(({ security }) => security).length;
  return [
    ...packages.map(
      ({ name, installed, available, security }) =>
        `${security ? 'security' : 'other   '}  ${name} ${installed} -> ${available ?? '(removed from Debian)'}`,
    ),
    ...warnings.map((warning) => `Warning: ${warning}.`),
    `${title}: ${checked} packages, ${urgent} with security updates, ${packages.length - urgent} with other changes (Debian's list of ${securityListDate.slice(0, 10)}).`,
    ...(packages.length === 0
      ? []
      : ['Raise the version in the recipe, build it without --lock, and update the machines.']),
  ].join('\n');
}
