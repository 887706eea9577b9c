/** Runs the script on a real file system in a file. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { quotaSupportLine } from '../../../runtime/machine/updates/quota-support.ts';

const directory = t.testdir();
const run = (program: string, ...words: string[]) =>
  execFileSync(program, words, { stdio: 'pipe' }).toString();

function getsQuotas(files: Readonly<Record<string, string>>): boolean {
  const root = mkdtempSync(`${directory}/`);
  const disk = 'dev/trivet/data';
  for (const [name, text] of Object.entries({ [disk]: '', 'run/trivet-slot': 'a\n', ...files })) {
    mkdirSync(path.dirname(`${root}/${name}`), { recursive: true });
    writeFileSync(`${root}/${name}`, text, { mode: 0o755 });
  }
  run('/usr/sbin/mkfs.ext4', '-q', '-I256', `${root}/${disk}`, '8M');
  run('sh', path.join(import.meta.dirname, 'files/usr/lib/trivet/add-quotas'), root);
  const facts = run('/usr/sbin/tune2fs', '-l', `${root}/${disk}`);
  t.match(facts, /state: +clean$/m);
  const hasQuotas = /features:.* quota .*project/.test(facts);
  t.equal(existsSync(`${root}/run/trivet-has-quotas`), hasQuotas);
  return hasQuotas;
}

const own = { 'efi/EFI/Linux/trivet-a.efi': 'MZ' };
const fresh = { 'run/trivet-new-data': '' };
const other = 'efi/EFI/Linux/trivet-b+0-3.efi';
const asked = { ...own, [other]: 'MZ', 'run/trivet-add-quotas': '' };

t.ok(getsQuotas({ ...own, ...fresh }), 'a new machine');
t.notOk(getsQuotas(own), 'an updated machine');
t.notOk(getsQuotas(fresh), 'the slots are unknown');
t.notOk(getsQuotas({ ...own, ...fresh, [other]: 'MZ' }), 'a reset beside an old system');
t.ok(
  getsQuotas({ ...own, ...fresh, [other]: `MZ\0\n${quotaSupportLine}\n` }),
  'a reset beside a current one',
);
t.notOk(getsQuotas({ ...asked, 'usr/bin/trivet': '#!/bin/sh' }), 'the setting, while the old system stays');
t.ok(
  getsQuotas({ ...asked, 'usr/bin/trivet': `#!/bin/sh\nrm "$(dirname "$0")/../../${other}"` }),
  'the setting',
);
