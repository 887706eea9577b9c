import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { knownNames } from './annotation-names.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
const namesIn = (patterns: readonly string[], name: RegExp): readonly string[] =>
  globSync(patterns, {
    cwd: root,
    exclude: (file) => /\.test\.ts$|(^|\/)(testing|tests|node_modules)$/.test(file),
  }).flatMap((file) =>
    [...readFileSync(path.join(root, file), 'utf8').matchAll(name)].map((match) => match[1]!),
  );

t.test('knownNames has each name of the code and the manual, and no other', async (t) => {
  const ofCode = namesIn(
    ['runtime/**/*.ts', 'image/**/*.ts'],
    /(?:'|annotation: '.* )(trivet\/[a-z][a-z0-9-]*[a-z0-9])'/g,
  );
  // The code puts the names of backup hooks together from parts.
  const ofManual = namesIn(['docs/*.md'], /(?<![\w/.-])(trivet\/backup-[a-z-]*[a-z])/g);
  t.strictSame([...knownNames].sort(), [...new Set([...ofCode, ...ofManual])].sort());
});
