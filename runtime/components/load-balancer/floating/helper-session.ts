/** The lasting connection for the helper's operation `floatAddresses` (image/builder/native/README.md). */
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { connect } from '../../../base/host/sockets.ts';
import type { Decision, Report } from './decide.ts';
import type { Group, Timing } from './timing.ts';

export interface Order extends Pick<Decision, 'action' | 'claim'> {
  readonly address: string;
  readonly link: string;
}

export type Reports = Readonly<Record<string, Report>>;

export interface HelperSession {
  /** Addresses that are not listed are given up. After a rejection, the next call connects again. */
  readonly exchange: (orders: readonly Order[]) => Promise<Reports>;
  /** The addresses of Services stay until their permit ends. */
  readonly close: () => void;
}

export function openHelperSession(
  path: string,
  group: Group,
  { lifetimeSeconds, permitSeconds }: Pick<Timing, 'lifetimeSeconds' | 'permitSeconds'>,
): HelperSession {
  let open: { readonly socket: Socket; readonly lines: AsyncIterator<string> } | null = null;
  const close = (): void => {
    open?.socket.destroy();
    open = null;
  };
  const exchange = async (orders: readonly Order[]): Promise<Reports> => {
    open ??= dial(path);
    const input = orders.map((one) => `${one.address} ${one.link} ${one.action} ${one.claim}\n`).join('');
    const request = { operation: 'floatAddresses', group, lifetimeSeconds, permitSeconds, input };
    try {
      open.socket.write(`${JSON.stringify(request)}\n`);
      const { done, value } = await open.lines.next();
      if (done) throw new Error('the connection has ended');
      const { addresses, message } = JSON.parse(value) as { addresses?: Reports; message?: string };
      if (addresses === undefined) throw new Error(message);
      return addresses;
    } catch (error) {
      close();
      throw error;
    }
  };
  return { exchange, close };
}

function dial(path: string) {
  // The next line that is read reports the failure.
  const socket = connect(path).on('error', () => {});
  const reader = createInterface({ input: socket }).on('error', () => {});
  socket.on('close', () => reader.close());
  return { socket, lines: reader[Symbol.asyncIterator]() };
}
