import t from 'tap';
import { blockedSchema, readDestinations } from './blocked-destinations.ts';

t.test('readDestinations reads addresses, ranges, ports and keywords', async (t) => {
  for (const [entry, hosts, port] of [
    ['192.0.2.7', '192.0.2.7/32', null],
    ['192.0.2.0/24:502', '192.0.2.0/24', 502],
    ['2001:db8::80', '2001:db8::80/128', null],
    ['[2001:db8::/32]:80', '2001:db8::/32', 80],
    ['nodes:22', 'nodes', 22],
    ['peers', 'nodes', 7000],
  ] as const)
    t.strictSame(readDestinations(entry, 7000), [{ hosts, port }], entry);
});

t.test('blockedSchema refuses other text, and shows the valid forms', async (t) => {
  const wrong = [
    '',
    'nodes',
    'example.org',
    '192.0.2.7:0',
    '192.0.2.7:65536',
    '192.0.2.0/33',
    'fe80::1%eth0',
  ];
  for (const entry of [...wrong, '192.0.2.7 accept', '192.0.2.7\n', 'metadata:80'])
    t.match(
      blockedSchema.safeParse([entry]).error?.message,
      /must be metadata, peers/,
      JSON.stringify(entry),
    );
  t.match(blockedSchema.safeParse(Array(65).fill('peers')).error?.message, /at most 64/);
});
