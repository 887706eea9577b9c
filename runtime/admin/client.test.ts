import type net from 'node:net';
import { PassThrough } from 'node:stream';
import t from 'tap';
import { AdminClient, updateStep } from './client.ts';

t.test('a request that the agent does not know fails with the step to take', async (t) => {
  const refuse = (code: string) => {
    const socket = new PassThrough({
      transform: (line, _, done) =>
        done(
          null,
          `${JSON.stringify({ id: JSON.parse(String(line)).id, error: { code, message: 'No.' } })}\n`,
        ),
    });
    return new AdminClient(socket as unknown as net.Socket)
      .request('status')
      .catch((error: Error) => error.message);
  };
  t.equal(await refuse('unknownMethod'), `No. ${updateStep}`);
  t.equal(await refuse('invalid'), 'No.');
});
