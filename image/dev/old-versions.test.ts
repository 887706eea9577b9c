import t from 'tap';
import { removedIn } from '../../runtime/base/previous-version.ts';
import { checkOldVersions } from './old-versions.ts';

const check = (path: string, text: string) => checkOldVersions([{ path, text }], '0.6.0');

t.test('checkOldVersions finds released versions in product files and in the manual', async (t) => {
  for (const text of [
    '// Version 0.3.0 drops it.',
    'built by Trivet 0.2 or earlier',
    'as in 0.5.0.',
    'versions before 0.2 refuse it',
    'all of 0.3.x',
    'etcd and CNI since 0.4.0',
  ])
    for (const path of ['runtime/a.ts', 'docs/a.md']) t.match(check(path, `\n${text}`), [`${path}:2 names`]);
  for (const text of ['10.0.1.0/24', '0.5 CPUs', 'v1.0.4.0', '0.4.0.1', 'version 0.25'])
    t.strictSame(check('runtime/a.ts', text), []);
  t.strictSame(check('runtime/migrations/a.ts', '0.2.0'), []);
});

t.test('checkOldVersions allows a foreign version only as its exact text in its file', async (t) => {
  const [path, text] = ['runtime/kubernetes/node/devices/named/find-units.ts', "cdiVersion: '0.5.0'"];
  t.strictSame(check(path, text), []);
  t.equal(check(path, `${text} // Trivet 0.5.0 reads it.`).length, 1);
  t.equal(check('runtime/a.ts', text).length, 1);
});

t.test('checkOldVersions allows versions in SECURITY.md only in the list of holes', async (t) => {
  const text = '## Holes in released versions\n\n| 0.3.0 | a hole |\n\n## Not covered\nRoutes of 0.3.0\n';
  const found = check('SECURITY.md', text).map((finding) => finding.split(' ')[0]);
  t.strictSame(found, ['SECURITY.md:6']);
});

t.test('checkOldVersions fails when the file for the previous release has expired', async (t) => {
  t.match(checkOldVersions([], removedIn), [/has expired/]);
});
