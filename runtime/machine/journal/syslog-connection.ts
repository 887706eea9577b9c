/** Connects to a syslog server by UDP (RFC 5426), TCP (RFC 6587) or TLS (RFC 5425). */

import { addAbortListener, once } from 'node:events';
import type net from 'node:net';
import { isIP } from 'node:net';
import { createSocket, lookup } from '../../base/host/names.ts';
import { connect } from '../../base/host/sockets.ts';
import { connectTls } from '../../base/host/tls.ts';
import { trusting } from '../../base/http/trust.ts';
import { parseSyslogServer, type SyslogServer, type SyslogSettings } from '../../config/syslog-schema.ts';

export interface SyslogConnection {
  readonly maxMessageBytes: number;
  /** Resolves when the kernel has taken the message, or the connection has failed. */
  send(message: string): Promise<void>;
}

const stallMilliseconds = 30_000;

/** @param life closes the connection. A connection that fails aborts it, with the error as the reason. */
export function connectSyslog(
  { server, ca }: SyslogSettings,
  life: AbortController,
): Promise<SyslogConnection> {
  const target = parseSyslogServer(server)!;
  return target.protocol === 'udp' ? connectDatagrams(target, life) : connectStream(target, ca, life);
}

async function connectDatagrams(
  { host, port }: SyslogServer,
  life: AbortController,
): Promise<SyslogConnection> {
  const { signal } = life;
  const { address, family } = await lookup(host);
  signal.throwIfAborted();
  const socket = createSocket({ type: family === 6 ? 'udp6' : 'udp4', signal });
  socket.on('error', (error) => life.abort(error)).connect(port, address);
  await once(socket, 'connect', { signal });
  return {
    // This size needs no fragments on any link.
    maxMessageBytes: 1_180,
    send: (message) =>
      new Promise((resolve) =>
        socket.send(message, (error) => resolve(error ? life.abort(error) : undefined)),
      ),
  };
}

async function connectStream(
  { protocol, host, port }: SyslogServer,
  ca: string | undefined,
  life: AbortController,
): Promise<SyslogConnection> {
  const { signal } = life;
  const isTls = protocol === 'tls';
  const socket: net.Socket = isTls
    ? connectTls({
        host,
        port,
        ...(ca === undefined ? {} : trusting(ca)),
        ...(isIP(host) ? {} : { servername: host }),
      })
    : connect({ host, port });
  addAbortListener(signal, () => socket.destroy());
  socket.on('error', (error) => life.abort(error));
  socket.on('end', () => life.abort(new Error('it has closed the connection')));
  socket.on('timeout', () => life.abort(new Error('it does not respond')));
  socket.setTimeout(stallMilliseconds).resume();
  await once(socket, isTls ? 'secureConnect' : 'connect', { signal });
  socket.setKeepAlive(true, stallMilliseconds).setTimeout(0);
  return {
    // This size is within rsyslog's default limit.
    maxMessageBytes: 8_000,
    send: async (message) => {
      // TLS requires a length before each message. On plain TCP, more servers understand lines.
      const frame = isTls ? `${Buffer.byteLength(message)} ${message}` : `${message}\n`;
      socket.setTimeout(stallMilliseconds);
      await new Promise((resolve) => socket.write(frame, resolve));
      socket.setTimeout(0);
    },
  };
}
