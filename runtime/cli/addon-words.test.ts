import t from 'tap';
import { readAddonName, readChanges } from './addon-words.ts';

t.test('readChanges reads each value by the type of its setting', async (t) => {
  const file = `${t.testdir({ list: Buffer.from('\ufeffa.net\r\nlocal\r\n', 'utf16le') })}/list`;
  for (const domains of ['a.net,local', '[a.net, local]', `@${file}`])
    t.strictSame(readChanges('certificates', [`domains=${domains}`, 'days=30'], ['acmeCa']), {
      domains: ['a.net', 'local'],
      days: 30,
      acmeCa: null,
    });
});

t.test('wrong words are usage errors that name the correction', async (t) => {
  const cases = {
    days: /write --set days=VALUE/,
    'day=1': /did you mean "days"/,
    'days=soon': /--set days: must be a number/,
    'days=1 days=2': /given twice/,
    '__proto__=1': /has no setting/,
    'acmeCa=@/dev/zero': /not a readable text file/,
    'acmeServer=https://me:hidden@acme': /^(?!.*hidden).*user or a password/,
  };
  for (const [words, message] of Object.entries(cases))
    t.throws(() => readChanges('certificates', words.split(' '), []), { exitCode: 2, message }, words);
  t.throws(() => readAddonName('cert-manager'), /did you mean "certificates"/);
  t.throws(() => readAddonName('dns'), /always on/);
});
