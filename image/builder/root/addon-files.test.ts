import { readFileSync, statSync } from 'node:fs';
import t from 'tap';
import { placeAddonFiles, selectAddonPrograms } from './addon-files.ts';
import { listTree } from './select.ts';

t.test('placeAddonFiles starts only the wanted units, and keeps scripts executable', async (t) => {
  const tree = t.testdir({});
  await placeAddonFiles(tree);
  const wants = `${tree}/usr/lib/systemd/system/multi-user.target.wants`;
  t.match(readFileSync(`${wants}/trivet-ingress.path`, 'utf8'), /^PathExists=/m);
  t.notOk((await listTree(wants)).includes('trivet-ingress.service'));
  t.equal(statSync(`${tree}/usr/lib/trivet/stop-replicas`).mode & 0o777, 0o755);
});

t.test('selectAddonPrograms names the addon whose program is missing', async (t) => {
  t.throws(() => selectAddonPrograms([]), {
    code: 'packages',
    message: /ingress\/declaration.ts: .* \/usr\/sbin\/haproxy/,
  });
});
