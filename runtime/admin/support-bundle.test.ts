import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { AdminClient } from './client.ts';
import { collectParts, packBundle } from './support-bundle.ts';

t.test('tar reads a support bundle', async (t) => {
  const file = path.join(t.testdir({}), 'b.tar.gz');
  writeFileSync(
    file,
    packBundle(
      'support-a',
      [
        { name: 'agent.log', text: 'Grüße\n' },
        { name: 'x', text: '' },
      ],
      1,
    ),
  );
  t.equal(
    spawnSync('tar', ['-tzf', file], { encoding: 'utf8' }).stdout,
    'support-a/agent.log\nsupport-a/x\n',
  );
  const read = spawnSync('tar', ['-xzOf', file, 'support-a/agent.log'], { encoding: 'utf8' });
  t.match(read, { status: 0, stdout: 'Grüße\n', stderr: '' });
});

t.test('collectParts keeps only the hosts of the URLs in the configuration', async (t) => {
  const urls = ['https://ntfy.test/topic?sig=a"b', 'http://me:word@proxy.test:3128', 'smtp://mail.test'];
  const parts = await collectParts({ request: async () => ({ text: '', urls }) } as unknown as AdminClient);
  t.strictSame(JSON.parse(parts.find(({ name }) => name === 'configuration.json')!.text).urls, [
    'https://ntfy.test/(removed)',
    'http://proxy.test:3128',
    'smtp://mail.test',
  ]);
});

t.test('collectParts removes tokens that an earlier version has logged', async (t) => {
  const text = 'changed settings="{\\"archive\\":\\"https://files.test/a.tar.gz?token=hidden\\"}"';
  const parts = await collectParts({ request: async () => ({ text }) } as unknown as AdminClient);
  t.notMatch(JSON.stringify(parts), 'hidden');
  t.match(JSON.parse(parts[0]!.text).text, 'files.test');
});
