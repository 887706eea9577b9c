/**
 * Finds addresses of Debian's mirrors in the host's files. They are only candidates: a signature decides
 * later whether an address has Debian's archive.
 */
import { globSync } from 'node:fs';
import path from 'node:path';
import { readOrEmpty } from '../../../../runtime/base/files/optional-files.ts';
import type { ArchiveName } from '../package.ts';
import { normalizeAddress } from './address.ts';

export interface Candidate {
  readonly archive: ArchiveName;
  readonly url: string;
  /** The option or file that has the address. */
  readonly origin: string;
  /** `named` by the user, a `source` of the host's apt, or a `guess`, such as a program's default. */
  readonly kind: 'named' | 'source' | 'guess';
}

interface Source {
  readonly uri: string;
  readonly suite: string;
  readonly components: readonly string[];
  readonly signedBy: string;
}

const debianSuite =
  /^((old){0,2}stable|testing|unstable|sid|buster|bullseye|bookworm|trixie|forky|duke)([-/][\w-]+)?$/;

export function readHostCandidates(root: string): readonly Candidate[] {
  const files = globSync('etc/apt/{sources.list,sources.list.d/*.{list,sources}}', { cwd: root }).sort();
  const sources = files.flatMap((name) => {
    const text = read(root, name);
    return (name.endsWith('.list') ? parseLines(text) : parseParagraphs(text))
      .filter(({ suite, components }) => debianSuite.test(suite) && components.includes('main'))
      .map((source) => ({ ...source, origin: `/${name}` }));
  });
  const candidatesOf = (list: typeof sources): Candidate[] =>
    list.flatMap(({ uri, suite, origin }) =>
      expand(root, uri).flatMap((url) => candidate(url, suite, origin, 'source')),
    );
  // A source with its own key nearly always belongs to a vendor, so it is tried last.
  const hasOwnKey = ({ signedBy }: Source): boolean =>
    signedBy !== '' && !signedBy.includes('debian-archive');
  return [
    ...candidatesOf(sources.filter((source) => !hasOwnKey(source))),
    ...readTemplates(root),
    ...readDebootstrap(root),
    ...candidatesOf(sources.filter(hasOwnKey)),
  ];
}

function candidate(address: string, suite: string, origin: string, kind: Candidate['kind']): Candidate[] {
  const url = normalizeAddress(address);
  const archive = /-security$|\/updates$/.test(suite) ? 'debian-security' : 'debian';
  return url === null ? [] : [{ archive, url, origin, kind }];
}

/** Reads the one-line format of sources.list(5). */
function parseLines(text: string): Source[] {
  const lines = text.matchAll(/^[ \t]*deb[ \t]+(?:\[(.*?)\][ \t]*)?(\S+)[ \t]+(\S+)([^#\n]*)/gm);
  return [...lines].map(([, options = '', uri = '', suite = '', rest = '']) => {
    return { uri, suite, components: words(rest), signedBy: /signed-by=(\S+)/.exec(options)?.[1] ?? '' };
  });
}

/** Reads the deb822 format of sources.list(5). */
function parseParagraphs(text: string): Source[] {
  return text.split(/\n\s*\n/).flatMap((paragraph) => {
    const values = (name: string): string[] => words(field(paragraph, name));
    if (!values('Types').includes('deb') || /^(no|false)$/i.test(field(paragraph, 'Enabled'))) return [];
    const shared = { components: values('Components'), signedBy: field(paragraph, 'Signed-By') };
    return values('URIs').flatMap((uri) => values('Suites').map((suite) => ({ uri, suite, ...shared })));
  });
}

/** Debian's cloud images name a file that lists the mirrors; see apt-transport-mirror(1). */
function expand(root: string, uri: string): readonly string[] {
  const list = /^mirror\+file:(.*)/.exec(uri)?.[1];
  return list === undefined ? [uri] : (read(root, list).match(/^\S+/gm) ?? []);
}

/** Ubuntu and other relatives of Debian have this file of python-apt. */
function readTemplates(root: string): Candidate[] {
  const file = '/usr/share/python-apt/templates/Debian.info';
  return read(root, file)
    .split(/\n\s*\n/)
    .flatMap((paragraph) => candidate(field(paragraph, 'BaseURI'), field(paragraph, 'Suite'), file, 'guess'));
}

function readDebootstrap(root: string): Candidate[] {
  return ['/usr/sbin/debootstrap', '/usr/bin/debootstrap'].flatMap((file) =>
    candidate(/^DEF_MIRROR="(.*)"/m.exec(read(root, file))?.[1] ?? '', 'stable', file, 'guess'),
  );
}

function field(paragraph: string, name: string): string {
  return new RegExp(`^${name}:(.*(?:\\r?\\n[ \\t].*)*)`, 'im').exec(paragraph)?.[1]?.trim() ?? '';
}

function words(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

/** Returns the text without lines of comments. A missing or unreadable file names no mirror. */
function read(root: string, name: string): string {
  return readOrEmpty(path.join(root, name)).replace(/^#.*\n?/gm, '');
}
