/** Starts the core on its thread, and passes it the requests of the main thread. */
import type { MessagePort } from 'node:worker_threads';
import { AdminRefusal } from '../../admin/server.ts';
import { createLog } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { serveCore } from '../../datastore/core-port.ts';
import { answerAdmin } from '../administration/admin-methods.ts';
import { Core } from './core.ts';
import type { FromCore, ToCore } from './core-protocol.ts';
import { MainAsker } from './main-asker.ts';

/** Runs the core until it is stopped. Call it once, in the core thread. */
export function runCore(port: MessagePort, config: ConfigInForce, storePort: MessagePort): void {
  const send = (message: FromCore): void => port.postMessage(message);
  const main = new MainAsker(send);
  const log = createLog((line) => send({ type: 'log', line }));
  const fail = (error: unknown): void => {
    send({ type: 'fatal', message: messageOf(error) });
  };
  const started = Core.start(config, log, { send, main }, fail);
  started.catch(fail);
  void started.then(
    (core) => serveCore(storePort, () => core.storeCore()),
    () => {},
  );
  const streams = new Map<number, AbortController>();
  port.on('message', (message: ToCore) => {
    switch (message.type) {
      case 'request':
        void started.then(
          (core) => answer(core, message, streams, send),
          () => {},
        );
        break;
      case 'servingRequest':
        void started
          .then((core) => core.certificates.run('createServingRequest', ...message.parameters))
          .then(
            (result) => send({ type: 'result', id: message.id, result }),
            (error) => send({ type: 'error', id: message.id, code: 'internal', message: messageOf(error) }),
          );
        break;
      case 'answer':
        main.answered(message);
        break;
      case 'cancel':
        streams.get(message.id)?.abort();
        break;
      case 'stop':
        void started
          .then((core) => core.stop())
          .then(
            () => send({ type: 'stopped' }),
            () => send({ type: 'stopped' }),
          );
        break;
    }
  });
}

async function answer(
  core: Core,
  { id, method, params }: Extract<ToCore, { type: 'request' }>,
  streams: Map<number, AbortController>,
  send: (message: FromCore) => void,
): Promise<void> {
  const cancel = new AbortController();
  streams.set(id, cancel);
  try {
    const emit = (event: unknown): void => send({ type: 'event', id, event });
    const call = { method, params, emit, signal: cancel.signal, operator: null };
    send({ type: 'result', id, result: await answerAdmin(core, call) });
  } catch (error) {
    const code =
      error instanceof AdminRefusal ? error.code : ((error as { code?: string }).code ?? 'internal');
    send({ type: 'error', id, code, message: messageOf(error) });
  }
  streams.delete(id);
}
