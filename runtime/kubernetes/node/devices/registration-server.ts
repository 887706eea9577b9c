/** Serves `kubelet.sock`, at which device plugins register. The gRPC server starts with the first client. */
import { readdirSync, rmSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { duplexPair, pipeline } from 'node:stream';
import type * as grpc from '@grpc/grpc-js';
import { messageOf } from '../../../base/message-of.ts';
import type { NodeContext } from '../context.ts';
import { withFixedHeaders } from './fixed-headers.ts';
import { methods, type PluginMessage } from './plugin-api.ts';

export interface Registration {
  /** For example `example.com/serial`. */
  readonly resource: string;
  readonly socket: string;
  readonly versions: readonly string[];
}

export interface RegistrationOptions extends Pick<NodeContext, 'log' | 'signal'> {
  readonly directory: string;
  /** Rejects with a message for the plugin. */
  readonly register: (registration: Registration) => Promise<void>;
}

const headers = {
  ':method': 'POST',
  ':scheme': 'http',
  ':authority': 'localhost',
  ':path': methods.register.path,
  'content-type': 'application/grpc',
};
/** Further connections are closed at once. */
const maxConnections = 64;

export function serveRegistration(options: RegistrationOptions): void {
  const { directory, log, signal } = options;
  // Plugins register again when their own socket disappears.
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isSocket()) rmSync(path.join(directory, entry.name), { force: true });
  const report = (error: unknown): void =>
    log.error({ error: messageOf(error) }, 'device plugins cannot register');
  let injector: Promise<grpc.ConnectionInjector> | undefined;
  const listener = net.createServer((socket) => {
    const [near, far] = duplexPair();
    pipeline(
      socket,
      (input) => withFixedHeaders(input, headers),
      near,
      () => far.destroy(),
    );
    near.pipe(socket);
    far.on('error', () => {}).on('close', () => socket.destroy());
    injector ??= startServer(options);
    injector.then((server) => far.destroyed || server.injectConnection(far)).catch(report);
  });
  listener.maxConnections = maxConnections;
  listener.on('error', report).listen({ path: path.join(directory, 'kubelet.sock'), signal });
}

async function startServer({
  directory,
  register,
  signal,
}: RegistrationOptions): Promise<grpc.ConnectionInjector> {
  const { Server, ServerCredentials, status } = await import('@grpc/grpc-js');
  const server = new Server({
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': 16_384,
    'grpc.max_concurrent_streams': 16,
  });
  const handle: grpc.handleUnaryCall<PluginMessage<'RegisterRequest'>, object> = ({ request }, answer) => {
    const refuse = (details: string): void => answer({ code: status.INVALID_ARGUMENT, details });
    const socket = path.join(directory, request.endpoint);
    if (!socket.startsWith(path.join(directory, '/')))
      return refuse(`the endpoint must name a socket in ${directory}`);
    register({ resource: request.resourceName, socket, versions: [request.version] }).then(
      () => answer(null, {}),
      (error: unknown) => refuse(messageOf(error)),
    );
  };
  const { path: name, encodeResponse, decodeRequest } = methods.register;
  server.register(name, handle, encodeResponse, decodeRequest, 'unary');
  signal.addEventListener('abort', () => server.forceShutdown(), { once: true });
  return server.createConnectionInjector(ServerCredentials.createInsecure());
}
