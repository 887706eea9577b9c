/** `trivet update slots`: answers one request of the agent. Standard input is the connection. */

import { Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { readBody } from '../base/http/read-body.ts';
import { messageOf } from '../base/message-of.ts';
import { readCopy } from '../machine/updates/copies/running-copies.ts';
import { readDevice } from '../machine/updates/device.ts';
import { serveSlots, slotRequestSchema } from '../machine/updates/repair/serve-slots.ts';

const maxRequestBytes = 2 * 1024 * 1024;

/** Returns the version that the next start tries, if the request has brought a repaired slot back. */
export async function answerSlotRequest(noteCondition: () => Promise<void>): Promise<string | undefined> {
  const socket = new Socket({ fd: 0, readable: true, writable: true, allowHalfOpen: true }).on(
    'error',
    () => {},
  );
  try {
    const body = await readBody(socket.iterator({ destroyOnReturn: false }), maxRequestBytes);
    const request = slotRequestSchema.parse(JSON.parse(body?.toString() ?? ''));
    if (request.action === 'copy') {
      // The receiver notices missing bytes, but would take the text of an error for content.
      await pipeline(readCopy(readDevice(), request.sha256, request.offset), socket).catch(
        (error: unknown) => {
          process.stderr.write(`The copy of the running slot has ended early: ${messageOf(error)}\n`);
        },
      );
      return undefined;
    }
    const answer = await serveSlots(readDevice(), request, noteCondition);
    await send(socket, answer);
    return request.action === 'return' ? answer.slots?.[0]?.version : undefined;
  } catch (error) {
    await send(socket, { error: messageOf(error) });
    return undefined;
  }
}

function send(socket: Socket, answer: object): Promise<void> {
  return new Promise((resolve) => socket.end(JSON.stringify(answer), () => resolve()));
}
