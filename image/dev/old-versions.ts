/** Keeps the names of released versions in the two places that may have them, and ends one in time. */
import { removedIn } from '../../runtime/base/previous-version.ts';
import { compareVersions } from '../../runtime/base/version-order.ts';
import { releasedCommits } from './released-versions.ts';

interface TextFile {
  readonly path: string;
  readonly text: string;
}

const previousVersionFile = 'runtime/base/previous-version.ts';
const mayName = [
  /^runtime\/(migrations\/|tests\/|base\/(previous-version|protocol)\.ts)/,
  /^(image\/dev|qemu-tests)\/|\.test\.ts$|\/testing\//,
  /^docs\/(upgrading|changelog|advisories)\.md$/,
];
/** The list of holes is the only part of SECURITY.md that may name versions. */
const listOfHoles = /^## Holes in released versions\n(?:(?!## ).*\n)*/m;
/** These exact texts have the versions of other projects, which look like Trivet's. */
const foreignVersions: Readonly<Record<string, readonly string[]>> = {
  'image/builder/native/README.md': ['the versions 0.3.1 and 0.4.0'],
  'image/builder/native/source/cni/plugin.c': ['{"0.3.1", "0.4.0",', 'Use 0.3.1, 0.4.0 or 1.0.0'],
  'runtime/kubernetes/apiserver/custom-resources/openapi/custom-openapi.ts': ["Swagger', version: 'v0.1.0'"],
  'runtime/kubernetes/node/devices/named/find-units.ts': ["cdiVersion: '0.5.0'"],
};

/** Returns one sentence for each violation. @param version that of the checkout */
export function checkOldVersions(files: readonly TextFile[], version: string): string[] {
  const minors = Object.keys(releasedCommits).map((released) =>
    released.replace(/\.0$/, '').replace('.', '\\.'),
  );
  const old = `(${minors.join('|')})`;
  const pattern = new RegExp(
    `(?<![\\d.])${old}\\.[0x](?!\\.?\\d)|(trivet|versions?)( before| up to)? ${old}(?![.\\d]*\\d)`,
    'i',
  );
  const named = files
    .filter(({ path }) => !mayName.some((place) => place.test(path)))
    .flatMap((file) =>
      linesToCheck(file).flatMap((line, index) =>
        pattern.test(line)
          ? `${file.path}:${index + 1} names a released version: describe the data by what it is, or use ${previousVersionFile}`
          : [],
      ),
    );
  if (compareVersions(version, removedIn) < 0) return named;
  return [
    ...named,
    `${previousVersionFile} has expired with ${removedIn}: delete its content, and what uses it`,
  ];
}

/** Returns the lines of a file, without the texts in which a version is allowed. */
function linesToCheck({ path, text }: TextFile): string[] {
  const own = path === 'SECURITY.md' ? text.replace(listOfHoles, (list) => list.replace(/.+/g, '')) : text;
  return (foreignVersions[path] ?? []).reduce((rest, foreign) => rest.replace(foreign, ''), own).split('\n');
}
