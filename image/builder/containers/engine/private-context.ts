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
import { isVariablesFile, readText } from '../../secrets/private-files.ts';
import { isInside, type Project } from '../../secrets/project.ts';
import { keysIn, surveyFolder } from '../../secrets/survey-folder.ts';
import { filterOf, patternFor } from '../node/ignore-patterns.ts';
import { readIgnoreFile } from '../node/project-files.ts';
import { findDockerfile, ignoreFilesOf } from './run-engine.ts';

export interface PrivateContext {
  /** Further lines for `.dockerignore`. */
  readonly hidden: readonly string[];
  /** The files whose copies are removed from the image. A repository is known by its file `config`. */
  readonly logins: readonly { readonly file: string; readonly inner: string; readonly text: string }[];
  /** Finds the private keys that `ship` does not allow, and gives their files. */
  readonly keys: ByteSearch<string>;
}

export function surveyContext(build: BuildSource, project: Project): PrivateContext {
  const { context, privateFiles = [] } = build;
  const dockerfile = findDockerfile(build);
  // Engines choose differently among several ignore files, so then the whole context is surveyed.
  const ignoreFiles = ignoreFilesOf(context, dockerfile).filter((file) => existsSync(file));
  const isPlain = ignoreFiles.length === 1 && ignoreFiles[0]!.endsWith('.dockerignore');
  const survey = surveyFolder(context, filterOf(isPlain ? readIgnoreFile(ignoreFiles[0]!) : []).visits);
  const steps = build.dockerfileInline ?? readFileSync(dockerfile!, 'utf8');
  const words = new Set(steps.replace(/^\s*#.*/gm, '').split(/\*?[\s"',=[\]]+(?:\.\/)?/));
  // `COPY .env .` asks for the file, unlike `COPY . .`.
  const isAskedFor = (file: string) => isVariablesFile(file) && words.has(path.relative(context, file));
  const logins = [...new Set([...survey.login, ...privateFiles])]
    .filter((file) => !project.named.includes(file) && !isAskedFor(file))
    .map((file) => ({ file, inner: path.basename(file) === '.git' ? 'config' : '' }))
    .map((login) => ({ ...login, text: readText(path.join(login.file, login.inner)) ?? '' }));
  const lineOf = (file: string): string => patternFor(path.relative(context, file));
  const shown = project.named.filter((one) => survey.trivet.some((hidden) => isInside(one, hidden)));
  const keys = survey.key
    .filter((file) => !project.allows(file))
    .flatMap((label) => keysIn(label).map((text) => ({ label, bytes: Buffer.from(text, 'latin1') })));
  return {
    hidden: [...survey.trivet.map(lineOf), ...shown.map((one) => `!${lineOf(one)}`)],
    logins: logins.filter(({ text }) => text !== ''),
    keys: new ByteSearch(keys),
  };
}

/** Removes each copy that has the name and the content of a login. Returns the logins that were found. */
export async function removeLogins(root: DirectoryNode, { logins }: PrivateContext): Promise<string[]> {
  const byName = Map.groupBy(logins, ({ file }) => path.basename(file));
  const removed = new Set<string>();
  // The list is made first, because the loop removes entries.
  const names = Array.from(walk(root), (entry) => entry.path);
  for (const name of names)
    for (const { file, inner, text } of byName.get(path.posix.basename(name)) ?? []) {
      if (!(await hasText(lookUp(root, `${name}/${inner}`), text))) continue;
      (lookUp(root, path.posix.dirname(name)) as DirectoryNode).entries.delete(path.posix.basename(name));
      removed.add(file);
    }
  return [...removed];
}

async function hasText(node: TreeNode | undefined, text: string): Promise<boolean> {
  if (node?.kind !== 'file' || sizeOf(node.content) !== text.length) return false;
  return (await buffer(contentBytes(node.content))).toString('latin1') === text;
}
