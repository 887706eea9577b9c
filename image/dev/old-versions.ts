/** Keeps the names of released versions in the two places that may have them, and ends one of these in time. */
import { removedIn } from '../../runtime/base/previous-release.ts';
import { compareVersions } from '../../runtime/base/version-order.ts';
import { releasedCommits } from './released-versions.ts';

interface TextFile {
  readonly path: string;
  readonly text: string;
}

const previousReleaseFile = 'runtime/base/previous-release.ts';
const mayName = [
  /^runtime\/(migrations\/|tests\/|base\/(previous-release|protocol)\.ts)/,
  /^(image\/dev|qemu-tests)\/|\.test\.ts$|\/testing\//,
  /^(docs\/(upgrading|changelog|advisories)|SECURITY)\.md$/,
];
/** These standards have version numbers like Trivet's. */
const otherSubjects = /cni|cdi|pax formats|etcd/i;

/** Returns one sentence for each violation. @param version that of the checkout */
export function checkOldVersions(files: readonly TextFile[], version: string): string[] {
  const minors = Object.keys(releasedCommits).map((released) =>
    released.replace(/\.0$/, '').replace('.', '\\.'),
  );
  const old = `(${minors.join('|')})`;
  const pattern = new RegExp(`(?<![\\d.])${old}\\.0(?!\\.?\\d)|(trivet|versions?) ${old}(?![.\\d]*\\d)`, 'i');
  const named = files
    .filter(({ path }) => !mayName.some((place) => place.test(path)))
    .flatMap(({ path, text }) =>
      text
        .split('\n')
        .flatMap((line, index) =>
          pattern.test(line) && !otherSubjects.test(line)
            ? `${path}:${index + 1} names a released version: describe the data by what it is, or use ${previousReleaseFile}`
            : [],
        ),
    );
  if (compareVersions(version, removedIn) < 0) return named;
  return [
    ...named,
    `${previousReleaseFile} has expired with ${removedIn}: delete its content, and what uses it`,
  ];
}
