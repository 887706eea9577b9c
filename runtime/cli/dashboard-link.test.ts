import t from 'tap';
import { encode } from 'uqr';
import type { DashboardLinks } from '../admin/dashboard.ts';
import { formatEndpoint } from '../peers/endpoint.ts';
import { chooseEndpoint, formatLinks } from './dashboard-link.ts';

const links: DashboardLinks = {
  node: 'one',
  user: 'alice\x1b[2J',
  tokens: ['a', 'b'],
  expiresInSeconds: 300,
  host: '192.0.2.11',
  port: 8443,
  published: '',
  floating: '192.0.2.10',
  fingerprint: 'AB:CD',
  issuer: 'site',
};

t.test('chooseEndpoint leads to the node that has issued the link', async (t) => {
  const choose = (more: Partial<DashboardLinks>, address?: string) =>
    formatEndpoint(chooseEndpoint({ ...links, ...more }, address));
  t.equal(choose({}), '192.0.2.11:8443');
  t.equal(choose({ askedHost: '192.0.2.10' }), '192.0.2.11:8443');
  t.equal(choose({ askedHost: 'one.local' }), 'one.local:8443');
  t.equal(choose({ askedHost: 'one.local', published: '127.0.0.1:4000' }), '127.0.0.1:4000');
  t.equal(choose({ published: 'a/b c' }), '192.0.2.11:8443');
  t.equal(choose({ published: 'one.example.net' }, '[2001:db8::1]'), '[2001:db8::1]:8443');
});

t.test('the printed QR code has the link’s modules, with blocks for the light ones', async (t) => {
  const link = 'https://192.0.2.11:8443/#sign-in=abcdefghijklmnopqrstuvwx';
  const text = formatLinks(links, link, false);
  const rows = text
    .split('\n')
    .filter((line) => line.includes('█'))
    .flatMap((line) =>
      ['█▀', '█▄'].map((light) => Array.from(line.slice(5, -3), (one) => !light.includes(one))),
    );
  t.same(rows.slice(3, 3 + (rows[0]?.length ?? 0)), encode(link, { border: 0 }).data);
  t.notOk(text.includes('\x1b'));
});
