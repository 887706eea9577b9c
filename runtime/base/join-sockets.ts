/** Passes the bytes of two connections on to each other, until one of them ends. */
import type { Socket } from 'node:net';

export function joinSockets(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.on('error', () => {}).on('close', () => to.destroySoon());
    from.pipe(to);
    if (from.destroyed) to.destroySoon();
  }
}
