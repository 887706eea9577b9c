/** A program in a simulated pod that answers at a few ports, and tries to reach others. */
import { once } from 'node:events';
import type { Machine } from '../../testing/machines.ts';

export interface Attempt {
  readonly address: string;
  readonly protocol: 'TCP' | 'UDP';
  readonly port: number;
  /** The prober waits long for an expected answer, and then only briefly for all others. */
  readonly isExpected: boolean;
}

/** Resolves with whether each attempt got an answer. */
export type Prober = (attempts: readonly Attempt[]) => Promise<readonly boolean[]>;

export const probedPorts = [80, 81, 82];

/** Each UDP attempt has a new source port, because the kernel remembers earlier ones as open connections. */
const script = `
  const [net, dgram] = [require('node:net'), require('node:dgram')];
  const { setTimeout: pause } = require('node:timers/promises');
  for (const port of [${probedPorts}]) {
    net.createServer((socket) => socket.on('error', () => {}).end()).listen(port);
    const socket = dgram.createSocket('udp6').bind(port);
    socket.on('message', (text, from) => socket.send(text, from.port, from.address));
  }
  let sourcePort = 1024;
  process.on('message', async (attempts) => {
    const answered = attempts.map(() => false);
    const ends = attempts.map(({ address, protocol, port }, index) => {
      const note = () => (answered[index] = true);
      if (protocol === 'TCP') {
        const socket = net.connect(port, address, note).on('error', () => {});
        return () => socket.destroy();
      }
      const socket = dgram.createSocket(address.includes(':') ? 'udp6' : 'udp4', note).bind(sourcePort++);
      socket.send('?', port, address);
      return () => socket.close();
    });
    const isDue = () => attempts.some(({ isExpected }, index) => isExpected && !answered[index]);
    for (let round = 0; round < 500 && isDue(); round += 1) await pause(10);
    await pause(50);
    for (const end of ends) end();
    process.send(answered);
  });
  setImmediate(() => process.send('ready'));`;

export async function startProber(machine: Machine, pod: string): Promise<Prober> {
  const child = await machine.runInPod(pod, script);
  await once(child, 'message');
  return async (attempts) => {
    child.send(attempts);
    return (await once(child, 'message'))[0];
  };
}
