/**
 * Keeps the private files in a Dockerfile's context out of its image. The engine never gets Trivet's keys,
 * recipes and output. It gets the logins, which steps such as `npm ci` need, and they are removed afterwards.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { contentBytes, sizeOf } from '../../../base/file-tree/content.ts';
import { type DirectoryNode, lookUp, type TreeNode, walk } from '../../../base/file-tree/file-tree.ts';
import type { BuildSource } from '../../recipe/images-schema.ts';
import { ByteSearch } from '../../secrets/byte-search.ts';
import { isVariablesFile, maxTextBytes, readText } from '../../secrets/private-files.ts';
import { isInside, type Project } from '../../secrets/project.ts';
import { keysIn, surveyFolder } from '../../secrets/survey-folder.ts';
import { filterOf, patternFor } from '../node/ignore-patterns.ts';
import { readIgnoreFile } from '../node/project-files.ts';
import { findDockerfile, ignoreFilesOf } from './run-engine.ts';

export interface PrivateContext {
  /** Further lines for `.dockerignore`. */
  readonly hidden: readonly string[];
  /** The files whose copies are removed from the image. A repository is known by its file `config`. */
  readonly logins: readonly {
    readonly file: string;
    readonly inner: string;
    readonly text: string;
    readonly marks: readonly string[];
  }[];
  /** Finds the private keys that `ship` does not allow, and gives their files. */
  readonly keys: ByteSearch<string>;
}

/** The files of further contexts, and those of a base, can reach the image too. */
export function surveyContext(build: BuildSource, project: Project): PrivateContext {
  const sourcesOf = (one: BuildSource): readonly BuildSource[] => [
    one,
    ...Object.values(one.contexts ?? {}).flatMap((other) => {
      if (typeof other !== 'string') return sourcesOf(other.build);
      return path.isAbsolute(other) ? { context: other, dockerfileInline: '' } : [];
    }),
  ];
  const surveys = sourcesOf(build).map((one) => surveyOne(one, project));
  return {
    hidden: surveys[0]!.hidden,
    logins: surveys.flatMap(({ logins }) => logins),
    keys: new ByteSearch(surveys.flatMap(({ keys }) => keys)),
  };
}

/** Returns the patterns that every engine leaves out. With several ignore files, engines differ. */
export function ignoredIn(build: BuildSource): readonly string[] {
  const files = ignoreFilesOf(build.context, findDockerfile(build)).filter((file) => existsSync(file));
  return files.length === 1 && files[0]!.endsWith('.dockerignore') ? readIgnoreFile(files[0]!) : [];
}

function surveyOne(build: BuildSource, project: Project) {
  const { context, privateFiles = [] } = build;
  const dockerfile = findDockerfile(build);
  const survey = surveyFolder(context, filterOf(ignoredIn(build)).visits);
  const steps = build.dockerfileInline ?? readFileSync(dockerfile!, 'utf8');
  const copies =
    steps
      .replace(/^\s*#.*/gm, '')
      .replace(/\\\s*\n/g, ' ')
      .match(/^\s*(COPY|ADD)\s.*/gim) ?? [];
  // The last word is the destination.
  const sources = copies.map((line) => line.trim().replace(/\S+$/, '')).join(' ');
  const words = new Set(sources.split(/\*?[\s"',=[\]]+(?:\.\/)?/));
  // `COPY .env .` asks for the file, unlike `COPY . .`.
  const isAskedFor = (file: string) => isVariablesFile(file) && words.has(path.relative(context, file));
  const logins = [...new Set([...survey.login, ...privateFiles])]
    .filter((file) => !project.named.includes(file) && !isAskedFor(file))
    .map((file) => ({ file, inner: path.basename(file) === '.git' ? 'config' : '' }))
    .map((login) => ({ ...login, text: readText(path.join(login.file, login.inner)) ?? '' }))
    .map((login) => ({ ...login, marks: marksOf(login.file, login.text) }));
  const lineOf = (file: string): string => patternFor(path.relative(context, file));
  const shown = project.named.filter((one) => survey.trivet.some((hidden) => isInside(one, hidden)));
  const keys = survey.key
    .filter((file) => !project.allows(file))
    .flatMap((label) => keysIn(label).map((text) => ({ label, bytes: Buffer.from(text, 'latin1') })));
  return {
    hidden: [...survey.trivet.map(lineOf), ...shown.map((one) => `!${lineOf(one)}`)],
    logins: logins.filter(({ text }) => text !== ''),
    keys,
  };
}

/**
 * Returns the lines by which a copy is known after a step has changed it, as husky changes `.git/config`:
 * credentials, and a repository's address. A line that a template has too is no secret.
 */
function marksOf(file: string, text: string): readonly string[] {
  const templates = ['example', 'sample', 'template', 'dist']
    .map((ending) => readText(`${file}.${ending}`))
    .join('\n');
  const isMark = (line: string): boolean =>
    /^url = |:\/\/[^/\s]+@|(auth|token|passw|secret|key|extraheader)[^=\s]*\s*[=\s]\s*\S{4}/i.test(line) &&
    !line.startsWith('#');
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => isMark(line) && !templates.includes(line));
}

/** Removes each copy with a login's name, and its content or a mark. Returns the logins that were found. */
export async function removeLogins(root: DirectoryNode, { logins }: PrivateContext): Promise<string[]> {
  const byName = Map.groupBy(logins, ({ file }) => path.basename(file));
  const removed = new Set<string>();
  // The list is made first, because the loop removes entries.
  const names = Array.from(walk(root), (entry) => entry.path);
  for (const name of names)
    for (const { file, inner, text, marks } of byName.get(path.posix.basename(name)) ?? []) {
      const found = await textOf(lookUp(root, `${name}/${inner}`));
      if (found !== text && !marks.some((mark) => found?.includes(mark))) continue;
      (lookUp(root, path.posix.dirname(name)) as DirectoryNode).entries.delete(path.posix.basename(name));
      removed.add(file);
    }
  return [...removed];
}

async function textOf(node: TreeNode | undefined): Promise<string | null> {
  if (node?.kind !== 'file' || sizeOf(node.content) > maxTextBytes) return null;
  return (await buffer(contentBytes(node.content))).toString('latin1');
}
