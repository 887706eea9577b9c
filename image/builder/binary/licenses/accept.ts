/**
 * The licences that are allowed in the executable. A dependency with another licence stops the build, so that
 * somebody reviews that licence before the executable is distributed.
 */
import type { Component } from '../../../../runtime/machine/licenses/notices.ts';
import { BuildError } from '../../../base/build-error.ts';

/**
 * Most of these licences require that their texts and copyright notices are distributed with the program. The
 * executable contains these texts, and `trivet licenses` prints them. glibc's licence also requires that
 * users can link the program again (see relink-kit.ts). GCC's exception allows its run-time libraries in any
 * program.
 */
const accepted: ReadonlySet<string> = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'CC0-1.0',
  'ICU',
  'ISC',
  'MIT',
  'MIT-0',
  'Unicode-3.0',
  'Zlib',
  'blessing',
  'LGPL-2.1-or-later',
  'GPL-3.0-or-later WITH GCC-exception-3.1',
]);

/** The minimum number of characters in a licence text. A shorter text might say only "see the homepage". */
const minTextLength = 100;

/**
 * @throws BuildError `licenses`, naming every component that has no licence text, or a licence that is not
 *   accepted.
 */
export function acceptComponents(components: readonly Component[]): void {
  const problems = components.flatMap((component) => {
    const { name, version, license, text } = component;
    if (text.trim().length < minTextLength) return [`${name} ${version} comes without a licence text`];
    if (!isAccepted(license)) return [`${name} ${version} is under "${license}"`];
    return [];
  });
  if (problems.length === 0) return;
  throw new BuildError(
    'licenses',
    `The executable must not be distributed: ${problems.join('; ')}. Remove the package. If only its licence is not accepted yet, you can also check the licence and add it to image/builder/binary/licenses/accept.ts.`,
  );
}

/** Whether an SPDX expression is accepted. AND needs all operands to be accepted, OR needs one. */
export function isAccepted(expression: string): boolean {
  const tokens = expression.match(/\(|\)|[^\s()]+/g) ?? [];
  let at = 0;
  const either = (): boolean => {
    let result = both();
    while (tokens[at] === 'OR') {
      at += 1;
      const right = both();
      result ||= right;
    }
    return result;
  };
  const both = (): boolean => {
    let result = one();
    while (tokens[at] === 'AND') {
      at += 1;
      const right = one();
      result &&= right;
    }
    return result;
  };
  const one = (): boolean => {
    const token = tokens[at];
    at += 1;
    if (token === '(') {
      const result = either();
      at += 1;
      return result;
    }
    if (tokens[at] !== 'WITH') return accepted.has(token ?? '');
    at += 2;
    return accepted.has(`${token} WITH ${tokens[at - 1]}`);
  };
  const result = either();
  return result && at === tokens.length;
}
