/**
 * Connects a client of `exec`, `attach` or `port-forward` with containerd's stream server. First call the
 * method of `CriClient` for the operation: it returns the URL of the stream, which can be used only once.
 *
 * containerd understands SPDY and the older WebSocket protocols, so their bytes are forwarded unchanged.
 * `websocket-translation.ts` translates newer WebSocket protocols.
 */

import type http from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { acceptKey } from '../../../base/encoding/websocket.ts';
import type { Hold } from '../../../base/encoding/websocket-peer.ts';
import { httpRequest } from '../../../base/host/http.ts';
import { connect } from '../../../base/host/sockets.ts';
import { CriError } from './cri-error.ts';
import { joinStreams } from './join-streams.ts';
import { type CommandStreams, translateChannels, unwrapSpdy } from './websocket-translation.ts';

export interface StreamRequest {
  /** The one-time URL. */
  readonly url: string;
  readonly method: string;
  /** The headers of the client's request to upgrade its connection. */
  readonly headers: IncomingHttpHeaders;
  /** The same streams as in the call of `CriClient`. Port forwarding has none. */
  readonly streams?: CommandStreams;
  /** Counts the memory of incomplete messages. */
  readonly hold?: Hold | undefined;
  /** Opens a connection to the stream server. Default: TCP. */
  readonly connect?: (url: URL) => Duplex;
}

/** The answer to the client's request. */
export interface StreamAnswer {
  /** 101, or another code if containerd refuses the request. */
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: readonly Uint8Array[];
  /** Exists only for the code 101. Send the answer, then call this with the client's connection. */
  readonly takeOver?: (client: Duplex) => void;
}

const protocolHeader = 'sec-websocket-protocol';

/** WebSocket protocols that containerd does not understand, each with the SPDY protocol that replaces it. */
const translations = [
  { protocol: 'v5.channel.k8s.io', version: 'v4.channel.k8s.io', join: translateChannels },
  { protocol: 'SPDY/3.1+portforward.k8s.io', version: 'portforward.k8s.io', join: unwrapSpdy },
] as const;

/**
 * The headers that containerd gets. All other headers, such as the credentials, are only for the API server.
 */
const passedOn = ['upgrade', 'x-stream-protocol-version', 'sec-websocket-key', 'sec-websocket-version'];

/** @throws CriError if the stream server cannot be reached */
export async function openStream(request: StreamRequest): Promise<StreamAnswer> {
  const offered = listOf(request.headers[protocolHeader]);
  const translation = translations.find(({ protocol }) => offered.includes(protocol));
  return translation === undefined ? passOn(request, offered) : translate(request, translation);
}

async function passOn(request: StreamRequest, offered: readonly string[]): Promise<StreamAnswer> {
  const headers: Record<string, string[]> = { connection: ['Upgrade'] };
  for (const name of passedOn) {
    if (request.headers[name] !== undefined) headers[name] = listOf(request.headers[name]);
  }
  // Browsers send the user's token as one of the protocols. containerd must not get it.
  const protocols = offered.filter((name) => !name.startsWith('base64url.bearer.'));
  if (protocols.length > 0) headers[protocolHeader] = [protocols.join(', ')];
  const { response, server } = await upgrade(request, request.method, headers);
  if (server === null) return refusal(response);
  const own = Object.entries(response.headers).map(([name, value]) => [name, listOf(value).join(', ')]);
  return {
    code: 101,
    headers: Object.fromEntries(own),
    body: [],
    takeOver: (client) => joinStreams(client, server),
  };
}

async function translate(
  request: StreamRequest,
  { protocol, version, join }: (typeof translations)[number],
): Promise<StreamAnswer> {
  const headers = { upgrade: 'SPDY/3.1', connection: 'Upgrade', 'x-stream-protocol-version': version };
  const { response, server } = await upgrade(request, 'POST', headers);
  if (server === null) return refusal(response);
  return {
    code: 101,
    headers: {
      upgrade: 'websocket',
      connection: 'Upgrade',
      'sec-websocket-accept': acceptKey(request.headers['sec-websocket-key'] ?? ''),
      [protocolHeader]: protocol,
    },
    body: [],
    takeOver: (client) => join(client, server, request.hold, request.streams ?? {}),
  };
}

interface Upgraded {
  readonly response: IncomingMessage;
  /** Null if the server refuses to upgrade the connection. */
  readonly server: Duplex | null;
}

function upgrade(
  { url, connect = connectByTcp }: StreamRequest,
  method: string,
  headers: http.OutgoingHttpHeaders,
): Promise<Upgraded> {
  const place = new URL(url);
  return new Promise((resolve, reject) => {
    const request = httpRequest(place, { method, headers, createConnection: () => connect(place) });
    request.on('error', (cause) => {
      reject(new CriError('unavailable', `containerd's stream server: ${cause.message}`, { cause }));
    });
    request.once('response', (response) => resolve({ response, server: null }));
    request.once('upgrade', (response, server, first) => {
      // An error without a listener would end this process, and `takeOver` adds its listener only later.
      server.on('error', () => {});
      if (first.length > 0) server.unshift(first);
      resolve({ response, server });
    });
    request.end();
  });
}

function connectByTcp({ hostname, port }: URL): Duplex {
  return connect({ port: Number(port), host: hostname, noDelay: true });
}

async function refusal(response: IncomingMessage): Promise<StreamAnswer> {
  const type = response.headers['content-type'] ?? 'text/plain';
  return { code: response.statusCode!, headers: { 'content-type': type }, body: [await buffer(response)] };
}

function listOf(value: string | readonly string[] | undefined): string[] {
  const texts = typeof value === 'string' ? [value] : (value ?? []);
  return texts.flatMap((text) => text.split(',')).map((text) => text.trim());
}
