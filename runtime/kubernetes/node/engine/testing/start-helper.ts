/** Starts the privileged helper of a node in the private host of a test's containerd. */
import { existsSync, mkdirSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type AskHelper, askHelper, type HelperError, type HelperRequest } from '../../../../base/helper.ts';
import { until } from '../../../../testing/until.ts';
import type { Engine } from './engine.ts';

export interface StartedHelper {
  readonly ask: AskHelper;
  /** The path of the helper's socket, for agents that connect directly instead of calling `ask`. */
  readonly socket: string;
}

/**
 * Starts the helper. It may change files only below the directory `pods`. For `mountTmpfs`, it creates an
 * ordinary directory, because an agent outside of the private host could not see the mounted file system.
 */
export async function startHelper({ containerd: { directory, host } }: Engine): Promise<StartedHelper> {
  const own = path.join(directory, 'helper.sock');
  const pods = path.join(directory, 'pods');
  const kubelet = path.join(directory, 'kubelet');
  for (const place of [pods, path.join(kubelet, 'pods')]) mkdirSync(place, { recursive: true });
  host.spawn(
    '/usr/lib/trivet/helper',
    ['--directory', pods, '--kubelet', kubelet, '--listen', own],
    'inherit',
  );
  await until('the helper listens', async () => existsSync(own), 10);
  const ask: AskHelper = (request) =>
    askHelper(
      request.operation === 'mountTmpfs'
        ? { operation: 'makeDirectory', path: request.path, mode: request.mode }
        : request,
      own,
    );
  const socket = path.join(directory, 'agent-helper.sock');
  const server = net.createServer({ allowHalfOpen: true }, (connection) => {
    const answer = async (start: Buffer): Promise<object> => {
      try {
        // By default, reading to the end would close the connection before the answer.
        const rest = await buffer(connection.iterator({ destroyOnReturn: false }));
        return await ask(JSON.parse(String(Buffer.concat([start, rest]))) as HelperRequest);
      } catch (error) {
        const { code, message } = error as HelperError;
        return { ok: false, error: code, message };
      }
    };
    connection.once('data', (start: Buffer) => {
      if (!start.includes('{"operation":"relay"'))
        return void answer(start).then((result) => connection.end(`${JSON.stringify(result)}\n`));
      const helper = net.connect(own);
      helper.write(start);
      pipeline(connection, helper, connection, () => {});
    });
  });
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  server.unref();
  return { ask, socket };
}
