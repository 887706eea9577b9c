import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import t from 'tap';
import {
  type IssueOptions,
  makeAuthority,
  serverUsage,
} from '../../../../kubernetes/apiserver/authentication/testing/certificates.ts';
import { openFetcher } from './testing/fetching.ts';
import { listen, mapOf, openSourceServer } from './testing/source-server.ts';

const { origin, state, serve, publish, makeRepository } = await openSourceServer(t);
const archive = publish('shop', { 'a.yaml': mapOf('a') });
const { url: git, commit } = makeRepository('shop');
const repository = { git, commit: commit({ 'a.yaml': mapOf('a') }) };
const fetch: ReturnType<typeof openFetcher> = (...all) => openFetcher()(...all);
const credentials = { username: 'ada', password: 'hidden:wörd' };

t.beforeEach(() => {
  Object.assign(state, { login: null, instead: null });
  Object.assign(process.env, { HTTP_PROXY: '', HTTPS_PROXY: '', NO_PROXY: '' });
});

t.test('credentials are sent only to the configured server, and never appear in a message', async (t) => {
  state.login = Buffer.from('ada:hidden:wörd').toString('latin1');
  for (const source of [archive, repository]) {
    t.equal(await fetch(source, credentials), 'a=1');
    t.match(await fetch(source), /answers 401 Unauthorized: .* name it in "login"/);
    const wrong = await fetch(source, { ...credentials, password: 'hidden' });
    t.match(wrong, /check the username and password/);
    t.notMatch(wrong, /hidden/);
  }
  t.notMatch(await fetch({ ...archive, archive: `${archive.archive}?token=hidden` }), /hidden/);
  const redirecting = http.createServer((_, response) =>
    response.writeHead(302, { location: archive.archive }).end(),
  );
  t.match(
    await fetch({ ...archive, archive: await listen(t, redirecting) }, credentials),
    `answers 401 Unauthorized: it redirects to ${origin}, which does not get the password`,
  );
});

t.test('a message explains each bad answer', async (t) => {
  const answers: readonly (readonly [http.RequestListener, RegExp])[] = [
    [(_, response) => response.end('\n<!DOCTYPE html><title>Log in</title>'), /a proxy or a login page/],
    [(_, response) => response.writeHead(302, { location: '/' }).end(), /redirects .* lead to no file/],
    [(_, response) => response.writeHead(503).end(), /answers 503 Service Unavailable/],
    [(request) => request.destroy(), /connection to .* fails \(ECONNRESET\)/],
    [(request, response) => response.write('half', () => request.socket.destroy()), /fails \(ECONNRESET\)/],
    [(_, response) => response.writeHead(200, { 'content-length': 1e9 }).flushHeaders(), /larger than 8 MiB/],
    [(_, response) => response.write(Buffer.alloc(9 * 2 ** 20)), /larger than 8 MiB/],
  ];
  for (const [answer, message] of answers) {
    state.instead = answer;
    for (const source of [archive, repository]) t.match(await fetch(source), message);
  }
});

t.test('requests go through the machine’s proxy, and TLS errors are explained', async (t) => {
  const authority = await makeAuthority('CN=sources');
  const serveTls = async (options: IssueOptions): Promise<URL> => {
    const { privateKey: key, pem: cert } = await authority.issue('CN=server', {
      usages: [serverUsage],
      ...options,
    });
    return new URL((await listen(t, https.createServer({ key, cert }, serve))).replace('http', 'https'));
  };
  const fetchAt = (server: string) => fetch({ ...repository, git: git.replace(origin, server) });
  // To a machine whose clock is in 1970, every certificate is from the future.
  const future = { validFrom: new Date('2090-01-01'), validTo: new Date('2091-01-01'), address: '127.0.0.1' };
  const [good, early] = [
    await serveTls({ hostName: 'sources.test', address: '127.0.0.1' }),
    await serveTls(future),
  ];
  t.match(await fetchAt(good.origin), /add its CA to "certificates"/);
  tls.setDefaultCACertificates([authority.pem]);
  t.equal(await fetchAt(good.origin), 'a=1');
  t.match(await fetchAt(early.origin), /CERT_NOT_YET_VALID.* check this machine’s clock/);
  // Only the proxy knows the name sources.test.
  const proxy = http.createServer(serve).on('connect', (request, socket) => {
    if (request.headers['proxy-authorization'] !== `Basic ${btoa('ada:right')}`)
      return void socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const onward = net.connect(Number(good.port), '127.0.0.1').on('error', () => {});
    socket
      .on('error', () => {})
      .pipe(onward)
      .pipe(socket);
  });
  const address = await listen(t, proxy);
  process.env.HTTP_PROXY = address;
  t.equal(await fetchAt('http://sources.test'), 'a=1');
  process.env.HTTPS_PROXY = address.replace('//', '//ada:right@');
  t.equal(await fetchAt('https://sources.test'), 'a=1');
  process.env.HTTPS_PROXY = address.replace('//', '//ada:hidden@');
  const refused = await fetchAt('https://sources.test');
  t.match(refused, /check the machine’s proxy/);
  t.notMatch(refused, /hidden/);
});
