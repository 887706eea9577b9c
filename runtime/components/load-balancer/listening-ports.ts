/** Finds the TCP ports at which programs of the host listen on all addresses, without connecting to them. */
import { open } from '../../base/host/async-files.ts';

export async function readListeningPorts(): Promise<ReadonlySet<number>> {
  const text = (await Promise.all(['/proc/net/tcp', '/proc/net/tcp6'].map(readListeners))).join('\n');
  return new Set(
    [...text.matchAll(/: 0+:(\w{4}) \S+ 0A /g)].map(([, port = '']) => Number.parseInt(port, 16)),
  );
}

/** The kernel lists listeners (state 0A) first. The connections after them can be very many. */
async function readListeners(file: string): Promise<string> {
  // The file is missing if IPv6 is switched off.
  const handle = await open(file).catch(() => null);
  const buffer = Buffer.allocUnsafe(1024);
  let text = '';
  try {
    while (handle !== null && !/:\w{4} 0[^A] /.test(text)) {
      const { bytesRead } = await handle.read(buffer);
      if (bytesRead === 0) break;
      text += buffer.toString('latin1', 0, bytesRead);
    }
    return text;
  } finally {
    await handle?.close();
  }
}
