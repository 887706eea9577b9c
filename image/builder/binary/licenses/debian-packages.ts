/** The licences of the libraries from Debian that are linked into the executable and its helper. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Component } from '../../../../runtime/machine/licenses/notices.ts';
import { BuildError } from '../../../base/build-error.ts';

interface DebianLicense {
  readonly package: RegExp;
  readonly license: string;
  /** Files with the full licence texts, to which Debian's copyright files refer. */
  readonly commonTexts: readonly string[];
}

const licenses: readonly DebianLicense[] = [
  { package: /^libc6-dev\b/, license: 'LGPL-2.1-or-later', commonTexts: ['LGPL-2.1'] },
  {
    package: /^lib(gcc|stdc\+\+)-\d+-dev\b/,
    license: 'GPL-3.0-or-later WITH GCC-exception-3.1',
    commonTexts: ['GPL-3'],
  },
  { package: /^libjansson-dev\b/, license: 'MIT', commonTexts: [] },
];

/** Packages with static libraries, and the directory into which they and base-files are unpacked. */
export interface LinkedPackages {
  readonly tree: string;
  readonly packages: readonly Pick<Component, 'name' | 'version'>[];
}

export function readDebianPackages({ tree, packages }: LinkedPackages): Promise<readonly Component[]> {
  return Promise.all(packages.map((item) => readDebianPackage(tree, item)));
}

async function readDebianPackage(
  tree: string,
  { name, version }: Pick<Component, 'name' | 'version'>,
): Promise<Component> {
  const known = licenses.find((candidate) => candidate.package.test(name));
  if (known === undefined) {
    throw new BuildError(
      'licenses',
      `A file of the Debian package ${name} is linked into the executable: add its licence to image/builder/binary/licenses/debian-packages.ts.`,
    );
  }
  const texts = [
    await readText(path.join(tree, 'usr/share/doc', name, 'copyright'), name),
    ...(await Promise.all(
      known.commonTexts.map((text) => readText(path.join(tree, 'usr/share/common-licenses', text), name)),
    )),
  ];
  return {
    name,
    version,
    license: known.license,
    source: 'Debian package',
    text: texts.join('\n\n--------\n\n'),
  };
}

async function readText(file: string, packageName: string): Promise<string> {
  const text = await readFile(file, 'utf8').catch((cause) => {
    throw new BuildError(
      'licenses',
      `${file} is missing, but the executable must contain this licence text of the Debian package ${packageName}: delete the cache, and build again.`,
      { cause },
    );
  });
  return text.trim();
}
