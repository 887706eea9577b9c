/** Tests the client with a simulated helper. image/builder/native/helper.test.ts uses the real helper. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { askHelper } from './helper.ts';

/** Starts a helper that answers every request with `answer`. `requests` has the requests it received. */
async function pretendHelper(t: Test, answer: string): Promise<{ socket: string; requests: string[] }> {
  const directory = mkdtempSync(path.join(tmpdir(), 'helper-'));
  const requests: string[] = [];
  const server = createServer((connection) => {
    connection.setEncoding('utf8').on('data', (request: string) => {
      requests.push(request);
      connection.end(answer);
    });
  });
  const socket = path.join(directory, 'socket');
  server.listen(socket);
  await once(server, 'listening');
  t.teardown(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  return { socket, requests };
}

t.test('askHelper sends one line and resolves when the operation is done', async (t) => {
  const { socket, requests } = await pretendHelper(t, '{"ok":true}\n');
  await askHelper({ operation: 'ip', input: 'link set lo up\nlink set eth0 up\n' }, socket);
  t.same(requests, ['{"operation":"ip","input":"link set lo up\\nlink set eth0 up\\n"}\n']);
});

t.test('askHelper rejects with the code and the message of the helper', async (t) => {
  const { socket } = await pretendHelper(t, '{"ok":false,"error":"ENOENT","message":"/pods/a: missing"}\n');
  await t.rejects(askHelper({ operation: 'unmount', path: '/pods/a' }, socket), {
    name: 'HelperError',
    code: 'ENOENT',
    message: '/pods/a: missing',
  });
});

t.test('askHelper rejects if the helper does not run or ends without an answer', async (t) => {
  const { socket } = await pretendHelper(t, '');
  await t.rejects(askHelper({ operation: 'remove', path: '/pods/a' }, socket), {
    code: 'ECONNRESET',
    message: /ended during the operation remove/,
  });
  await t.rejects(askHelper({ operation: 'remove', path: '/pods/a' }, `${socket}-missing`), {
    code: 'ENOENT',
    message: /-missing cannot be reached/,
  });
});
