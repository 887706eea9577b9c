import t from 'tap';
import { type Environment, proxyFor } from './proxy.ts';

const chosen = (url: string, environment: Environment) => proxyFor(new URL(url), environment)?.origin;
const isReachedDirectly = (host: string, list: string) =>
  chosen(`https://${host}`, { HTTPS_PROXY: 'http://p', NO_PROXY: list }) === undefined;

t.test('NO_PROXY takes names, domains, addresses and networks', async (t) => {
  const list = 'registry.example.net, .corp.example,*.lab.example,192.0.2.7,10.0.0.0/8,fc00::/7,.svc';
  for (const host of [
    'localhost',
    '127.0.0.5',
    '[::1]',
    'registry.example.net',
    'eu.registry.example.net',
    'a.corp.example',
    'A.Lab.Example',
    '192.0.2.7',
    '10.42.0.9',
    '[fd00::7]',
    'webhook.shop.svc',
  ])
    t.ok(isReachedDirectly(host, list), host);
  for (const host of ['example.net', 'myregistry.example.net', 'corp.example', '192.0.2.70', '[2001:db8::1]'])
    t.notOk(isReachedDirectly(host, list), host);
  t.ok(isReachedDirectly('example.net', '*'));
  t.notOk(isReachedDirectly('192.0.2.7', '192.0.2.0/99,192.0.2.0/x,,'), 'invalid entries match nothing');
});

t.test('an entry of NO_PROXY with a port covers only that port', async (t) => {
  for (const host of ['a.example', '192.0.2.7', '[fd00::7]']) {
    t.ok(isReachedDirectly(`${host}:9000`, `${host}:9000`));
    t.ok(isReachedDirectly(host, `${host}:443`));
    t.notOk(isReachedDirectly(host, `${host}:9000`));
  }
});

t.test('proxyFor reads lower case, and proxies without a scheme', async (t) => {
  t.equal(chosen('https://a.example', { https_proxy: 'p:3128' }), 'http://p:3128');
  t.equal(chosen('https://a.example', { https_proxy: 'p', HTTPS_PROXY: 'https://q' }), 'https://q');
  t.equal(chosen('https://a.example', { https_proxy: 'p', no_proxy: 'example' }), undefined);
  t.equal(chosen('http://a.example', { https_proxy: 'p', http_proxy: 'q' }), 'http://q');
  t.equal(chosen('https://a.example', { http_proxy: 'q' }), undefined);
});
