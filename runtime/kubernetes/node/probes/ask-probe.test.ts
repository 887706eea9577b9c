import http from 'node:http';
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { realClock } from '../../../base/clock.ts';
import type { Probe } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError, type CriErrorCode } from '../engine/cri-error.ts';
import { runHook } from '../hooks/run-hook.ts';
import { askProbe } from './ask-probe.ts';

const probed = { containerId: 'c', container: { name: 'c', ports: [] }, host: '127.0.0.1' };

function engineThat(code: CriErrorCode, message: string): CriClient {
  const execSync = () => Promise.reject(new CriError(code, message));
  return { execSync } as unknown as CriClient;
}
const engine = engineThat('unknown', '');

t.test('a probe or hook with an invalid request fails, but does not reject', async (t) => {
  const httpHeaders = [{ name: 'X-A', value: 'a\nb' }];
  const cases: readonly (readonly [Probe, RegExp])[] = [
    [{ httpGet: { port: 'web' } }, /none named "web"/],
    [{ tcpSocket: { port: 'web' } }, /none named "web"/],
    [{ httpGet: { port: 70_000 } }, /port/i],
    [{ httpGet: { port: 1, httpHeaders } }, /invalid character/i],
    [{ grpc: { port: 70_000 } }, /port/i],
  ];
  for (const [probe, why] of cases) {
    t.match(await askProbe(engine, probe, probed), {
      kind: why.source.includes('none named') ? 'errored' : 'failed',
      why,
    });
    const { signal } = new AbortController();
    if (probe.httpGet !== undefined)
      t.match(await runHook({ engine, clock: realClock }, probe, probed, signal), why);
  }
});

t.test('spaces in the path of an HTTP probe are escaped', async (t) => {
  const server = http.createServer(({ url }, answer) => {
    answer.statusCode = url === '/a%20b?c=%C3%BC' ? 200 : 500;
    answer.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  t.same(await askProbe(engine, { httpGet: { port, path: '/a b?c=ü' } }, probed), { kind: 'passed' });
});

t.test('an HTTP probe follows redirects to the same host, and judges the last answer', async (t) => {
  const server = http.createServer(({ url = '' }, answer) => {
    const [code, location] = {
      '/ok': [302, '/200'],
      '/broken': [301, '/500'],
      '/away': [302, `http://localhost:${port}/500`],
    }[url] ?? [url === '/loop' ? 302 : Number(url.slice(1)), '/loop'];
    answer.writeHead(Number(code), { location: String(location) }).end('text');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const ask = (path: string) => askProbe(engine, { httpGet: { port, path } }, probed);
  t.same(await ask('/ok'), { kind: 'passed' });
  t.match(await ask('/broken'), { kind: 'failed', why: /statuscode: 500/ });
  t.match(
    await ask('/away'),
    { kind: 'warning', why: 'Probe terminated redirects, Response body: text' },
    'a redirect to another host is not followed',
  );
  t.match(await ask('/loop'), { kind: 'failed', why: /stopped after 10 redirects/ });
});

t.test('a probe with a command is skipped if the engine itself has failed', async (t) => {
  const missing = 'OCI runtime exec failed: exec failed: "x": executable file not found in $PATH: unknown';
  for (const [code, message, kind] of [
    ['deadlineExceeded', 'timeout 1s exceeded', 'failed'],
    ['unknown', missing, 'errored'],
    ['unavailable', 'connect ENOENT /run/containerd.sock', 'skipped'],
    ['unknown', 'failed to dial the shim: no such file or directory', 'skipped'],
  ] as const) {
    const result = await askProbe(engineThat(code, message), { exec: { command: ['x'] } }, probed);
    t.equal(result.kind, kind, message);
  }
});

t.test('a gRPC probe asks for the health of the service that it names', async (t) => {
  const asked: Buffer[] = [];
  const server = http2.createServer();
  server.on('stream', (stream: http2.ServerHttp2Stream) => {
    stream.on('data', (part: Buffer) => asked.push(part));
    stream.on('end', () => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end(Buffer.from([0, 0, 0, 0, 2, 0x08, 0x01]));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  for (const [service, header] of [
    ['', []],
    ['shop', [0x0a, 4]],
    ['s'.repeat(300), [0x0a, 0xac, 0x02]],
  ] as const) {
    asked.length = 0;
    t.same(await askProbe(engine, { grpc: { port, service } }, probed), { kind: 'passed' });
    const message = Buffer.concat([Buffer.from(header), Buffer.from(service)]);
    t.same(
      Buffer.concat(asked),
      Buffer.concat([Buffer.from([0, 0, 0, message.length >> 8, message.length & 0xff]), message]),
    );
  }
});

t.test('probes and hooks send the requests that the kubelet sends', async (t) => {
  const requests: http.IncomingMessage[] = [];
  const server = http.createServer((request, answer) => {
    requests.push(request);
    answer.end();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const httpHeaders = Object.entries({ Accept: '', 'X-A': '1', 'x-a': '2', Authorization: 'a' }).map(
    ([name, value]) => ({ name, value }),
  );
  const httpGet = { port, path: 'healthz#top', httpHeaders };
  await askProbe(engine, { httpGet, timeoutSeconds: 30 }, probed);
  t.equal(requests[0]?.url, '/healthz');
  t.has(requests[0]?.headers, { accept: undefined, 'x-a': '1, 2' });
  const hook = { httpGet: { ...httpGet, scheme: 'HTTPS' } };
  t.equal(await runHook({ engine, clock: realClock }, hook, probed, new AbortController().signal), null);
  t.has(requests[1]?.headers, { authorization: undefined, 'user-agent': 'kube-lifecycle/1.36' });
});

t.test('a probe with the longest timeout waits for its answer', async (t) => {
  const server = http.createServer((_, answer) => void setTimeout(() => answer.end(), 50));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const probe = { httpGet: { port }, timeoutSeconds: 2 ** 31 - 1 };
  t.same(await askProbe(engine, probe, probed), { kind: 'passed' });
});
