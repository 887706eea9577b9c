/**
 * Real clients and servers talk through the addon and HAProxy. A case is skipped unless its programs are on
 * the PATH: git; minio and aws; mosquitto and mosquitto_pub; oauth2-proxy.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { on, once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import { freeSchemePorts, listen } from './testing/http.ts';
import { ingressOf, opaqueSecretOf, pemFor, secretOf, serviceOf } from './testing/objects.ts';
import { openAddon } from './testing/open-addon.ts';

const timeout = 600_000;
t.setTimeout(4 * timeout);

const pem = pemFor('localhost');
const { PATH } = process.env;

function needs(...programs: string[]) {
  const missing = programs.find((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0);
  return { timeout, skip: missing !== undefined && `${missing} is not on the PATH` };
}

/** Serves a port as the host `localhost`, and returns the ports of the ingress. */
async function publish(t: Test, port: number, nginx: Record<string, string>) {
  const ingress = ingressOf('program', { host: 'localhost', nginx, spec: { tls: [{ secretName: 'tls' }] } });
  const users = opaqueSecretOf('users', { auth: 'anna:{PLAIN}right' });
  const { addon, ports } = await openAddon(t, [serviceOf('a'), secretOf('tls', pem), users, ingress], {
    'default/a': port,
  });
  await until('HAProxy runs', () => addon.waitsFor() === null);
  return ports;
}

/** The API server takes `t.testdir`. */
function folderWith(t: Test, files: Record<string, string | Buffer>): string {
  const folder = mkdtempSync(`${tmpdir()}/programs-`);
  t.teardown(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(`${folder}/${name}`, content);
  return folder;
}

/** The programs see neither the user's settings nor a proxy. */
function programsIn(t: Test, cwd: string, variables: Record<string, string> = {}) {
  const env = { PATH, HOME: cwd, ...variables };
  return {
    run: async (line: string, ...more: string[]) => {
      const [program = '', ...words] = line.split(' ');
      return (await promisify(execFile)(program, [...words, ...more], { cwd, env })).stdout.trim();
    },
    start: (program: string, line: string) => {
      const child = spawn(program, line.split(' '), { cwd, env, stdio: 'ignore' });
      t.teardown(() => child.kill('SIGKILL') && once(child, 'exit'));
    },
  };
}

/** Runs `git http-backend` by CGI. */
async function answerWithGit(root: string, request: http.IncomingMessage, response: http.ServerResponse) {
  const [PATH_INFO, QUERY_STRING] = String(request.url).split('?');
  const ofRequest = {
    PATH_INFO,
    QUERY_STRING,
    REQUEST_METHOD: request.method,
    CONTENT_TYPE: request.headers['content-type'],
  };
  const env = { PATH, GIT_PROJECT_ROOT: root, GIT_HTTP_EXPORT_ALL: '1', REMOTE_USER: 'anna', ...ofRequest };
  const child = spawn('git', ['http-backend'], { env });
  request.pipe(child.stdin).on('error', () => {});
  const output = await buffer(child.stdout);
  const end = output.indexOf('\r\n\r\n');
  response.writeHead(200, output.toString('utf8', 0, end).split(/\r\n|: /)).end(output.subarray(end + 4));
}

t.test('git pushes 100 MB, with a password and a limit for bodies', needs('git'), async (t) => {
  const root = folderWith(t, { pem, large: randomBytes(100_000_000) });
  const { run } = programsIn(t, root, { GIT_SSL_CAINFO: `${root}/pem` });
  const encodings: unknown[] = [];
  const server = http.createServer((request, response) => {
    encodings.push(request.headers['transfer-encoding']);
    void answerWithGit(root, request, response);
  });
  t.teardown(() => server.close().closeAllConnections());
  const nginx = {
    'proxy-body-size': '512m',
    'proxy-read-timeout': '600',
    'auth-type': 'basic',
    'auth-secret': 'users',
  };
  const ports = await publish(t, (await listen(server)).port, nginx);
  for (const line of ['init', 'config --global core.compression 0', 'init --bare remote.git', 'add large'])
    await run(`git ${line}`);
  await run('git -c user.name=anna -c user.email=anna@example.net commit -m large');
  await run(`git push https://anna:right@localhost:${ports.https}/remote.git HEAD:refs/heads/large`);
  t.equal(await run('git -C remote.git cat-file -s large:large'), '100000000');
  t.equal(await run('git -C remote.git rev-parse large'), await run('git rev-parse HEAD'));
  t.ok(encodings.includes('chunked'), 'the pack was streamed');
});

t.test('MinIO accepts signed requests', needs('minio', 'aws'), async (t) => {
  const content = randomBytes(20_000_000);
  const root = folderWith(t, { pem, content });
  const { run, start } = programsIn(t, root, {
    MINIO_ROOT_USER: 'tester',
    MINIO_ROOT_PASSWORD: 'only-for-tests',
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    AWS_ACCESS_KEY_ID: 'tester',
    AWS_SECRET_ACCESS_KEY: 'only-for-tests',
    AWS_DEFAULT_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  const port = (await freeSchemePorts()).http;
  start('minio', `server --address 127.0.0.1:${port} data`);
  await until(
    'MinIO is ready',
    async () => (await fetch(`http://127.0.0.1:${port}/minio/health/cluster`)).ok,
  );
  const ports = await publish(t, port, { 'proxy-body-size': '4G' });
  const aws = `aws --ca-bundle pem --endpoint-url https://localhost:${ports.https}`;
  const key = 'a b/~ü+100%=:.bin';
  await run(`${aws} s3 mb s3://shop`);
  await run(`${aws} s3 cp content`, `s3://shop/${key}`);
  await run(`${aws} s3 cp`, `s3://shop/${key}`, 'copy');
  t.ok(readFileSync(`${root}/copy`).equals(content));
  t.match(
    await run(`${aws} s3api put-object --bucket shop --key /slashes --body pem`),
    /ETag/,
    'with // in the path',
  );
});

t.test('a visitor signs in at oauth2-proxy', needs('oauth2-proxy'), async (t) => {
  const port = (await freeSchemePorts()).http;
  const { start } = programsIn(t, folderWith(t, { users: `anna:{SHA}${hash('sha1', 'right', 'base64')}\n` }));
  // The provider is never asked, because the visitor uses the form for the file's users.
  const provider = '--provider=github --client-id=x --client-secret=x --email-domain=*';
  start(
    'oauth2-proxy',
    `${provider} --http-address=127.0.0.1:${port} --htpasswd-file=users --cookie-secret=${'s'.repeat(32)} --reverse-proxy --set-xauthrequest`,
  );
  const nginx = {
    'auth-url': 'https://$host/oauth2/auth',
    'auth-signin': 'https://$host/oauth2/sign_in?rd=$escaped_request_uri',
    'auth-response-headers': 'X-Auth-Request-User',
  };
  const login = ingressOf('login', { host: 'shop.test', paths: [['Prefix', '/oauth2', 'login']] });
  const { get } = await openAddon(
    t,
    [serviceOf('a'), serviceOf('login'), login, ingressOf('shop', { nginx })],
    { 'default/login': port },
  );
  const page = 'https://shop.test/cart?a=1&b=2';
  const form = await until('the visitor is sent to the form', async () => (await get(page)).headers.location);
  const { headers } = await get(form, {
    method: 'POST',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: 'username=anna&password=right',
  });
  t.equal(headers.location, '/cart?a=1&b=2');
  const [cookie = ''] = String(headers['set-cookie']).split(';');
  t.has(await get(page, { headers: { cookie } }), { name: 'a', sent: { 'x-auth-request-user': 'anna' } });
});

/** A short packet of MQTT 3.1.1. A text gets its length in front. */
function packetOf(type: number, ...parts: (string | number)[]) {
  const bytes = parts.flatMap((part) =>
    typeof part === 'number' ? part : [0, part.length, ...Buffer.from(part)],
  );
  return Uint8Array.from([type, bytes.length, ...bytes]);
}

t.test('Mosquitto delivers messages over a WebSocket', needs('mosquitto', 'mosquitto_pub'), async (t) => {
  const { http: plain, https: web } = await freeSchemePorts();
  const config = `allow_anonymous true\nlistener ${plain} 127.0.0.1\nlistener ${web} 127.0.0.1\nprotocol websockets\nsocket_domain ipv4\n`;
  const { run, start } = programsIn(t, folderWith(t, { config }));
  start('mosquitto', '-c config');
  const send = (text: string) => run(`mosquitto_pub -h 127.0.0.1 -p ${plain} -t till -m ${text}`);
  await until('Mosquitto listens', () => send('early'));
  const ports = await publish(t, web, { 'ssl-redirect': 'false', 'proxy-body-size': '1m' });
  const socket = new WebSocket(`ws://localhost:${ports.http}/mqtt`, 'mqtt');
  const messages = on(socket, 'message');
  const receive = async () => Buffer.from(await (await messages.next()).value![0].data.arrayBuffer());
  await once(socket, 'open');
  socket.send(packetOf(0x10, 'MQTT', 4, 2, 0, 0, 'visitor'));
  t.equal((await receive()).toString('hex'), '20020000', 'it is connected');
  socket.send(packetOf(0x82, 0, 1, 'till', 0));
  t.equal((await receive()).toString('hex'), '9003000100', 'it has subscribed');
  await send('sold');
  t.match(String(await receive()), /tillsold$/);
  socket.send(packetOf(0x30, 'till', 'paid'));
  t.match(String(await receive()), /paid$/);
  socket.close();
});

t.test('a gRPC stream is quiet for three minutes', { timeout }, async (t) => {
  const [path, encode, decode] = ['/Echo/Chat', (text: string) => Buffer.from(text), String];
  const server = new grpc.Server();
  const echo = (call: grpc.ServerDuplexStream<string, string>) => void call.pipe(call);
  server.register(path, echo, encode, decode, 'bidi');
  t.teardown(() => server.forceShutdown());
  const port = await promisify(server.bindAsync.bind(server))(
    '127.0.0.1:0',
    grpc.ServerCredentials.createInsecure(),
  );
  const chat = (nginx: Record<string, string>) => async (t: Test) => {
    const ports = await publish(t, port, { 'backend-protocol': 'GRPC', ...nginx });
    const credentials = grpc.credentials.createSsl(Buffer.from(pem));
    const options = {
      'grpc.ssl_target_name_override': 'localhost',
      'grpc.default_authority': 'localhost',
      'grpc.enable_http_proxy': 0,
    };
    const client = new grpc.Client(`ipv4:127.0.0.1:${ports.https}`, credentials, options);
    const call = client.makeBidiStreamRequest(path, encode, decode);
    const received = call.toArray();
    call.write('before');
    await sleep(185_000);
    call.end('after');
    t.same(await received, ['before', 'after']);
    client.close();
  };
  t.jobs = 2;
  t.test('by default', { timeout }, chat({}));
  t.test('with timeouts', { timeout }, chat({ 'proxy-read-timeout': '300', 'proxy-send-timeout': '300' }));
});
