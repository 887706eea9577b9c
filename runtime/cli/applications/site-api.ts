/** Reaches a site's Kubernetes API through the peer port, so that it works wherever `trivet status` does. */
import { Agent, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, connect } from 'node:tls';
import { type ApiAccess, ask, requireSuccess } from '../../cluster/operator/api-request.ts';
import { openRelay } from '../../cluster/operator/session.ts';
import { alpn } from '../../peers/alpn.ts';
import { askAccess } from '../operator-access.ts';
import { explain } from '../remote-errors.ts';
import { openSession, type RemoteOptions, type Session } from '../remote-session.ts';

class Tunnels extends Agent {
  readonly #session: Session;

  constructor(session: Session) {
    super({ keepAlive: true });
    this.#session = session;
  }

  override createConnection(options: RequestOptions, done?: (error: Error | null, socket: Duplex) => void) {
    openRelay(alpn.api, this.#session).then(
      (socket) => done?.(null, connect({ ...(options as ConnectionOptions), socket })),
      (error: Error) =>
        done?.(new Error(explain(error, this.#session).message.replace(/\.$/, '')), undefined!),
    );
    return undefined;
  }
}

/** Lends the operator's access to `work`, and closes its connections afterwards. */
export async function withApi<Result>(remote: RemoteOptions, work: (api: ApiAccess) => Promise<Result>) {
  const session = await openSession(remote);
  const { answerer, own } = await askAccess(session);
  const agent = new Tunnels(session);
  return await work({ ...own, node: { ...session.server, name: answerer.name }, agent }).finally(() =>
    agent.destroy(),
  );
}

/** Resolves with the answer's object, or with null if the path has none. */
export async function send<Type>(api: ApiAccess, method: string, path: string, body?: object) {
  const answer = await ask(api, method, path, body);
  if (answer.status === 404 && method !== 'POST') return null;
  requireSuccess(answer);
  return JSON.parse(answer.text) as Type;
}
