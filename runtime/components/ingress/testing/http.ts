/** An application that describes each request in its answer, and a visitor. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type net from 'node:net';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import type { Test } from 'tap';
import { freePorts } from '../../../testing/free-ports.ts';
import type { Scheme } from '../routes/route.ts';

const maxHeaderSize = 65_536;

export async function listen(server: net.Server, address = '127.0.0.1', port = 0) {
  await once(server.listen(port, address), 'listening');
  return { address, port: (server.address() as net.AddressInfo).port };
}

export async function freeSchemePorts(): Promise<Record<Scheme, number>> {
  const [plain = 0, secure = 0] = await freePorts(2);
  return { http: plain, https: secure };
}

/** It never answers `/hang`, and echoes all bytes after an upgrade. */
export async function openApplication(t: Test, name: string, address?: string) {
  const server = http.createServer({ maxHeaderSize }, (request, response) => {
    const { url, headers, socket } = request;
    if (url === '/hang') return;
    response.setHeader('x-application', name);
    request
      .resume()
      .on('end', () =>
        response.end(JSON.stringify({ name, url, sent: headers, from: socket.remoteAddress })),
      );
  });
  server.on('upgrade', (_, socket) => {
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: unchecked\r\n\r\n',
    );
    socket.on('error', () => {}).pipe(socket);
  });
  const close = () => server.close().closeAllConnections();
  t.teardown(close);
  return { ...(await listen(server, address)), server, close };
}

export interface Visit extends Pick<http.RequestOptions, 'method' | 'agent' | 'localAddress'> {
  readonly headers?: Readonly<Record<string, string>>;
  /** Default: 127.0.0.1. */
  readonly address?: string;
  readonly body?: string;
}

export interface Answer {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
  /** The common name of the certificate. */
  readonly subject?: string;
  /** The application, and the request as it arrived there. */
  readonly name?: string;
  readonly url?: string;
  readonly sent?: http.IncomingHttpHeaders;
  readonly from?: string;
}

/** @param url `[https://]HOST/PATH`; it is sent unchanged to a port on loopback */
export async function visit(
  ports: Readonly<Record<Scheme, number>>,
  url: string,
  options: Visit = {},
): Promise<Answer> {
  const [, isTls, host = '', path] = /^(https:\/\/)?([^/]*)(.*)$/.exec(url) ?? [];
  const request = (isTls ? https : http).request({
    agent: false,
    maxHeaderSize,
    ...options,
    host: options.address ?? '127.0.0.1',
    port: isTls ? ports.https : ports.http,
    path,
    headers: { host, ...options.headers },
    rejectUnauthorized: false,
  });
  const [response] = (await once(request.on('error', () => {}).end(options.body), 'response')) as [
    http.IncomingMessage,
  ];
  const subject = isTls && (response.socket as TLSSocket).getPeerCertificate().subject?.CN;
  const body = await text(response);
  return {
    status: response.statusCode,
    headers: response.headers,
    body,
    subject,
    ...(body.startsWith('{') && JSON.parse(body)),
  };
}

/** Opens a WebSocket's connection. The result sends a text, and returns the echo. */
export async function openTunnel(
  t: Test,
  port: number,
  host: string,
): Promise<(text: string) => Promise<string>> {
  const headers = {
    host,
    connection: 'upgrade',
    upgrade: 'websocket',
    'sec-websocket-key': btoa('sixteen letters.'),
  };
  const [, socket] = await once(http.get({ host: '127.0.0.1', port, headers }), 'upgrade');
  socket.on('error', () => {});
  t.teardown(() => socket.destroy());
  return async (text) => {
    socket.write(text);
    return String(await once(socket, 'data'));
  };
}
