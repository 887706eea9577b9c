import { once } from 'node:events';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { until } from '../../../testing/until.ts';
import { maxConnections, maxPerSecond, openPort } from './open-port.ts';
import { renderPage } from './render-page.ts';

/** The test sets the time of the budget. */
async function serve(t: Test) {
  const probe = net.createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as net.AddressInfo;
  await once(probe.close(), 'close');
  const state = { now: 0, reads: 0 };
  const readPage = async () => `page ${++state.reads}`;
  t.teardown(
    await openPort({ address: '127.0.0.1', port, clock: { ...realClock, now: () => state.now }, readPage }),
  );
  const connect = (localAddress = '127.0.0.1') =>
    net.connect({ host: '127.0.0.1', port, localAddress }).on('error', () => {});
  const ask = (line: string, from?: string, times = 1) => {
    const socket = connect(from);
    socket.write(`${line} HTTP/1.1\r\nHost: a\r\n\r\n`.repeat(times));
    return text(socket).catch(() => '');
  };
  return { state, connect, ask };
}

t.test('the port serves one page, and one small request for each connection', async (t) => {
  const { ask, state } = await serve(t);
  t.match(await ask('GET /?a'), /^HTTP.1.1 200.*default-src 'none'.*no-store.*page 1$/s);
  t.match(await ask('GET /logs'), /^HTTP.1.1 404/);
  t.match(await ask('POST /'), /^HTTP.1.1 405/);
  t.notMatch(await ask(`GET /?${'a'.repeat(20_000)}`), 'page');
  await ask('GET /', undefined, 100);
  t.equal(state.reads, 2);
});

t.test('a client that asks too often does not keep others out', async (t) => {
  const { ask, state } = await serve(t);
  const answers = await Promise.all(Array.from({ length: 2 * maxPerSecond.ofAddress }, () => ask('GET /')));
  t.equal(answers.filter(Boolean).length, maxPerSecond.ofAddress);
  t.match(await ask('GET /', '127.0.0.2'), 'page');
  state.now += 1_000;
  t.match(await ask('GET /'), 'page');
});

t.test('a client that holds many connections loses its own oldest ones', async (t) => {
  const { connect, ask, state } = await serve(t);
  const other = connect('127.0.0.2').resume();
  const held: net.Socket[] = [];
  for (let second = 0; second < 8; second += 1, state.now += 1_000) {
    held.push(...Array.from({ length: 10 }, () => connect().resume()));
    await ask('GET /', '127.0.0.3');
  }
  await until('the oldest are closed', () => held.filter(({ closed }) => !closed).length < maxConnections, 5);
  t.same([other.closed, held[0]?.closed, held.at(-1)?.closed], [false, true, false]);
});

t.test('renderPage writes every value as text, and links only to web pages', async (t) => {
  const html = '"><script>';
  const application = { state: html, addresses: [`http://a/${html}`, `javascript:${html}`] };
  const page = renderPage(
    { tone: 'good', headline: html, advice: html, code: html, application, uplink: html, backup: html },
    { site: html, machine: html, time: html },
  );
  t.notMatch(page, /<script|href="javascript/);
  t.match(page, '<a href="http://a/&#34;&#62;&#60;script&#62;">');
});
