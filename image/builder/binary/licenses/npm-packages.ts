/** Reads the licences of npm packages from the packages' own files. */
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Component } from '../../../../runtime/machine/licenses/notices.ts';
import { BuildError } from '../../../base/build-error.ts';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string | { readonly type: string };
  /**
   * An old field that predates SPDX expressions. It lists alternative licences, and the user may choose one.
   */
  readonly licenses?: readonly { readonly type: string }[];
}

/** Matches LICENSE-MIT and LICENSE.txt too, but not source files such as license-check.js. */
const licenseFile = /^(licen[cs]e|copying|copyright|notice|unlicense)[^.]*(\.(?!([cm]?[jt]s|json)$)[^.]+)?$/i;

/** The directories of the packages that own these files. Files outside `node_modules` are ignored. */
export function packageDirectoriesOf(files: readonly string[]): readonly string[] {
  const directories = files.flatMap((file) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(directories)].sort();
}

/** @throws BuildError `missing-tool` if the package is not installed. */
export function findPackage(start: string, name: string): string {
  const found = searchPackage(start, name);
  if (found !== null) return found;
  throw new BuildError('missing-tool', `The npm package ${name} is not installed: run npm install.`);
}

/** Searches for a package as Node does: in `node_modules` of `start` and of the directories above. */
export function searchPackage(start: string, name: string): string | null {
  for (let directory = start; ; directory = path.dirname(directory)) {
    const candidate = path.join(directory, 'node_modules', name);
    if (existsSync(candidate)) return candidate;
    if (directory === path.dirname(directory)) return null;
  }
}

/** Reads name, version and licence of a package. A missing licence or licence text gives an empty field. */
export async function readPackage(directory: string): Promise<Component> {
  const manifest = JSON.parse(await readFile(path.join(directory, 'package.json'), 'utf8')) as Manifest;
  const names = (await readdir(directory)).filter((name) => licenseFile.test(name)).sort();
  const texts = await Promise.all(names.map((name) => readFile(path.join(directory, name), 'utf8')));
  return {
    name: manifest.name,
    version: manifest.version,
    license: licenseOf(manifest),
    source: 'npm',
    text: texts.map((text) => text.trim()).join('\n\n'),
  };
}

function licenseOf({ license, licenses }: Manifest): string {
  if (typeof license === 'string') return license;
  return license?.type ?? (licenses ?? []).map(({ type }) => type).join(' OR ');
}
