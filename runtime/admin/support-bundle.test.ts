import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { AdminClient } from './client.ts';
import { collectParts, packBundle, withoutSecretValues } from './support-bundle.ts';

t.test('withoutSecretValues removes all credentials of machines and people', async (t) => {
  const hex = '0123456789abcdef0123456789abcdef';
  const secrets = [
    `t1-01234567-${hex}-${hex}`,
    `v1.${'a'.repeat(40)}.${'b'.repeat(86)}.${'c'.repeat(43)}`,
    'eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJ4In0.c2lnbmF0dXJl',
    '-----BEGIN PRIVATE KEY-----\nMIG\n-----END PRIVATE KEY-----',
  ];
  for (const secret of secrets) t.equal(withoutSecretValues(`a ${secret} b`), 'a (removed) b');
  t.equal(withoutSecretValues('version 1.2.3, node b76f0fda'), 'version 1.2.3, node b76f0fda');
});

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
