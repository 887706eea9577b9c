/**
 * This machine's part in its return to the other slot. The agent itself may not write to the boot partition.
 */
import net from 'node:net';
import { offerUpdate, type ReturnRequest } from '../../machine/updates/offered-update.ts';

/**
 * Asks the service that installs updates. Returns a clause if it refuses, and null if it has done the step.
 * Rejects if it is busy or does not answer.
 */
export async function requestReturn(socket: string, back: ReturnRequest): Promise<string | null> {
  const connection = net.connect(socket);
  try {
    const offer = { name: back.from, sizeBytes: 0, retry: false, restart: true, back };
    const { ok, message } = await offerUpdate(
      connection,
      offer,
      async () => new Uint8Array(),
      () => {},
    );
    return ok ? null : message.replace(/\.$/, '');
  } finally {
    connection.destroy();
  }
}
