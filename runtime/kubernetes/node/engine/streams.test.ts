import { type ExecFileException, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import path from 'node:path';
import { createInterface } from 'node:readline';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { openStream } from './streams.ts';
import { readLog, startEngine, startPod, whyNoContainers } from './testing/engine.ts';
import { servePod } from './testing/pod-server.ts';

const kubectl = path.resolve(import.meta.dirname, '../../../../out/reference-tools/kubectl');

t.test('openStream fails if the stream server does not answer', async (t) => {
  const stream = openStream({
    url: 'http://127.0.0.1:1/exec/x',
    method: 'POST',
    headers: { upgrade: 'SPDY/3.1' },
  });
  await t.rejects(stream, { code: 'unavailable' });
});

t.test('kubectl streams work with a real containerd', { skip: whyNoContainers() }, async (t) => {
  const engine = await startEngine();
  t.teardown(() => engine.close());
  const command = [
    'sh',
    '-c',
    'echo waiting; httpd -p 127.0.0.1:8080 -h /; while read -r line; do echo "got $line"; done',
  ];
  const started = await startPod(engine, 'pod', { command, stdin: true });
  const server = await servePod(engine, started);
  t.teardown(() => server.close());

  const protocols: readonly (readonly [string, Record<string, string>])[] = [
    ['websocket', {}],
    ['SPDY/3.1', { KUBECTL_REMOTE_COMMAND_WEBSOCKETS: 'false', KUBECTL_PORT_FORWARD_WEBSOCKETS: 'false' }],
  ];
  for (const [protocol, environment] of protocols) {
    const home = t.testdir();
    const options = { env: { HOME: home, PATH: process.env.PATH, ...environment } };
    const words = (rest: readonly string[]): string[] => ['--server', server.address, ...rest];
    const run = (
      rest: readonly string[],
      input = '',
    ): Promise<{ code: unknown; stdout: string; stderr: string }> =>
      new Promise((resolve) => {
        const limits = { timeout: 30_000, maxBuffer: 2 ** 26 };
        const done = (error: ExecFileException | null, stdout: string, stderr: string): void =>
          resolve({ code: error?.code ?? 0, stdout, stderr });
        execFile(kubectl, words(rest), { ...options, ...limits }, done).stdin!.end(input);
      });

    t.test(`exec by ${protocol} returns the output, the errors and the exit code`, async (t) => {
      const result = await run(['exec', 'pod', '--', 'sh', '-c', 'echo out; echo err >&2; exit 5']);
      t.match(result, { code: 5, stdout: 'out\n', stderr: /^err\n/ });
      t.equal(server.upgrades.at(-1), `exec ${protocol}`, 'kubectl did not fall back to another protocol');
    });

    t.test(`exec by ${protocol} sends the complete input`, async (t) => {
      const input = 'a line of text\n'.repeat(200_000);
      const result = await run(['exec', '-i', 'pod', '--', 'sh', '-c', 'cat; echo end'], input);
      t.equal(result.code, 0, result.stderr);
      t.ok(result.stdout === `${input}end\n`, 'all bytes came back');
      t.equal(server.upgrades.at(-1), `exec ${protocol}`);
    });

    t.test(`attach by ${protocol} reaches the running program`, async (t) => {
      const attached = spawn(kubectl, words(['attach', '-i', 'pod']), options);
      const lines = createInterface(attached.stdout);
      attached.stdin.write(`${protocol}\n`);
      t.same(await once(lines, 'line'), [`got ${protocol}`]);
      attached.kill();
      await once(attached, 'close');
      t.equal(server.upgrades.at(-1), `attach ${protocol}`);
    });

    t.test(`port-forward by ${protocol} reaches a port of the pod`, async (t) => {
      const forward = spawn(kubectl, words(['port-forward', 'pod', ':8080']), options);
      const [line] = (await once(createInterface(forward.stdout), 'line')) as [string];
      const port = /:(\d+) ->/.exec(line)?.[1];
      for (const _ of [1, 2]) {
        const response = await (await fetch(`http://127.0.0.1:${port}/version`)).text();
        t.equal(response, '1');
      }
      forward.kill();
      await once(forward, 'close');
      t.equal(server.upgrades.at(-1), `portforward ${protocol}`);
    });
  }

  t.test('a client that uses v4.channel.k8s.io gets the bytes of containerd unchanged', async (t) => {
    const asked = request(
      `${server.address}/api/v1/namespaces/default/pods/pod/exec?command=id&stdout=true`,
      {
        headers: {
          connection: 'Upgrade',
          upgrade: 'websocket',
          'sec-websocket-version': '13',
          'sec-websocket-key': Buffer.alloc(16).toString('base64'),
          'sec-websocket-protocol': 'base64url.bearer.authorization.k8s.io.dG9rZW4, v4.channel.k8s.io',
        },
      },
    );
    asked.end();
    const [response, connection, first] = await once(asked, 'upgrade');
    t.equal(response.headers['sec-websocket-protocol'], 'v4.channel.k8s.io');
    const chunks: Buffer[] = [first];
    connection.on('data', (chunk: Buffer) => chunks.push(chunk));
    await until('the result arrives', () => Buffer.concat(chunks).includes('"status":"Success"'), 10);
    t.ok(Buffer.concat(chunks).includes('\x01uid=0'));
    connection.destroy();
  });

  t.test('the URL of a stream can be used only once', async (t) => {
    const { url } = await engine.client.exec({ containerId: started.container, cmd: ['id'], stdout: true });
    const headers = { upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'v4.channel.k8s.io' };
    const open = () =>
      openStream({ url, method: 'POST', headers, connect: ({ port }) => engine.containerd.connect(port) });
    t.match(await open(), { code: 101, headers: { upgrade: 'SPDY/3.1' } });
    t.match(await open(), { code: 404, takeOver: undefined });
  });

  t.match(readLog(started.log), /^waiting/);
});
