/** The real HTTP of Node.js, on simulated connections. */
import http from 'node:http';
import type { Socket } from '../world/socket.ts';
import { connect, type Place, withPort } from './sockets.ts';
import { type ClientOptions, connectTls, type ServerOptions, withTls } from './tls.ts';

export const createHttpServer = (answer: http.RequestListener) => withPort(http.createServer(answer));

export function createHttpsServer(options: ServerOptions & http.ServerOptions) {
  const server = http.createServer(options);
  const [parse] = server.listeners('connection');
  server.removeAllListeners('connection').on('secureConnection', parse as () => void);
  return withTls(server, options);
}

export class HttpsAgent extends http.Agent {
  override createConnection(options: unknown): Socket {
    return connectTls(options as ClientOptions);
  }
}

export const httpRequest = (options: http.RequestOptions) => request(options, connect);

export const httpsRequest = (options: http.RequestOptions) => request(options, connectTls);

function request(options: http.RequestOptions, open: (place: Place) => Socket): http.ClientRequest {
  const { agent } = options;
  // Node's own agents would open a real connection.
  const isSimulated =
    agent instanceof http.Agent && agent.createConnection !== http.Agent.prototype.createConnection;
  const createConnection = (place: unknown): Socket => open(place as Place);
  return http.request({
    createConnection,
    ...options,
    protocol: 'http:',
    agent: isSimulated ? agent : undefined,
  });
}
