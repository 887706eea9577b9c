/** A Linux computer on a virtual switch, in a network namespace that has no other link. Needs root. */
import type { Test } from 'tap';
import { escapeValue } from '../../../image/local/qemu/machine/command-line.ts';
import type { VirtualSwitch } from '../../../image/local/qemu/switch/virtual-switch.ts';
import { Machine } from '../../../runtime/kubernetes/network/testing/machines.ts';

/** Prints how each target answers. A silent one is tried again, because a slow machine loses packets. */
const dialler = `
const targets = JSON.parse(require('node:fs').readFileSync(0, 'utf8'));
const dial = ([host, port]) => new Promise((resolve) => {
  const socket = require('node:net').connect({ host, port, timeout: 3500 });
  const end = (answer) => { socket.destroy(); resolve(answer); };
  socket.on('connect', () => end('o')).on('timeout', () => end('s'));
  socket.on('error', ({ code }) => end(code === 'ECONNREFUSED' ? 'r' : 's'));
});
const answers = [];
let next = 0;
const work = async () => {
  for (let at = next++; at < targets.length; at = next++) {
    answers[at] = await dial(targets[at]);
    if (answers[at] === 's') answers[at] = await dial(targets[at]);
  }
};
Promise.all(Array.from({ length: 128 }, work)).then(() => console.log(answers.join('')));`;

const answers = { o: 'open', r: 'refused', s: 'silent' } as const;
export type Target = readonly [host: string, port: number];

export interface Neighbour {
  readonly computer: Machine;
  readonly dial: (targets: readonly Target[]) => Promise<readonly ('open' | 'refused' | 'silent')[]>;
}

/** @param addresses each with the router for its family. The computer serves a page at port 8080. */
export async function startNeighbour(
  t: Test,
  name: string,
  virtualSwitch: VirtualSwitch,
  addresses: readonly (readonly [own: string, router: string])[],
): Promise<Neighbour> {
  const computer = await Machine.start({ addresses: [], pods: [] });
  await computer.run('ip tuntap add eth0 mode tap && ip link set eth0 up');
  for (const [own, router] of addresses)
    await computer.run(
      `ip address add ${own} dev eth0 ${own.includes(':') ? 'nodad' : ''} && ip route add default via ${router}`,
    );
  const socket = escapeValue(await virtualSwitch.addPort(name));
  // A QEMU without a machine passes the frames between the switch and the link.
  const cable = computer.spawnInNetwork('qemu-system-x86_64', [
    ...'-machine none -nodefaults -display none'.split(' '),
    ...[
      `stream,id=switch,server=off,addr.type=unix,addr.path=${socket}`,
      'tap,id=link,ifname=eth0,script=no,downscript=no',
      'hubport,id=one,hubid=0,netdev=switch',
      'hubport,id=other,hubid=0,netdev=link',
    ].flatMap((value) => ['-netdev', value]),
  ]);
  t.teardown(async () => {
    cable.kill('SIGKILL');
    await computer.close();
  });
  await computer.serve(name);
  return {
    computer,
    dial: async (targets) => {
      const text = await computer.runInNetwork(process.execPath, ['-e', dialler], JSON.stringify(targets));
      return [...text.trim()].map((letter) => answers[letter as keyof typeof answers]);
    },
  };
}
