/** Lets another process control a lab, through a socket in its directory. */
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { messageOf } from '../../../runtime/base/message-of.ts';
import type { Lab } from './lab.ts';
import type { LabMachine } from './lab-machine.ts';
import { linksBetween } from './lab-switch.ts';

export const usage = `The commands are:
  up                            start the lab, and run until "down"
  down
  sh NODES SCRIPT               NODES is "all", or a list such as 1,3
  off|on|hang|resume NODES
  isolate NODES                 cut these machines off from all others
  split A,B                     break only the tunnel between two machines
  heal
  reload                        restart agents and helpers with this checkout's code
  trivet WORDS...`;

const socketOf = (directory: string): string => path.join(directory, 'control.sock');

/** Resolves at the command `down`. Does not keep the process alive. */
export function serveControl(lab: Lab, directory: string): Promise<void> {
  const down = Promise.withResolvers<void>();
  const serve = async (socket: net.Socket): Promise<string> => {
    const words = (await json(socket.iterator({ destroyOnReturn: false }))) as string[];
    if (words[0] !== 'down') return (await perform(lab, words)) ?? '';
    down.resolve();
    return '';
  };
  const server = net.createServer({ allowHalfOpen: true }, (socket) =>
    serve(socket.on('error', () => {})).then(
      (output) => socket.end(JSON.stringify({ output })),
      (error) => socket.end(JSON.stringify({ error: messageOf(error) })),
    ),
  );
  server.listen(socketOf(directory)).unref();
  return down.promise;
}

export async function askLab(directory: string, words: readonly string[]): Promise<string> {
  const socket = net.connect(socketOf(directory));
  await once(socket, 'connect').catch((cause) => {
    throw new Error(`no lab runs in ${directory}. Start one with "up"`, { cause });
  });
  const { output, error } = (await json(socket.end(JSON.stringify(words)))) as {
    output: string;
    error?: string;
  };
  if (error !== undefined) throw new Error(error);
  return output;
}

async function perform(lab: Lab, [command = '', ...words]: readonly string[]): Promise<string | undefined> {
  if (command === 'ping') return '';
  if (command === 'trivet') return lab.trivet(words);
  if (command === 'heal') return void (await lab.breakLinks([]));
  const [nodes = '', ...script] = words;
  const chosen = lab.machines.filter(
    (_, index) => nodes === 'all' || nodes.split(',').includes(`${index + 1}`),
  );
  const [one, other] = chosen.map(({ name }) => name);
  if (one === undefined) throw new Error(usage);
  if (command === 'split' && other !== undefined)
    return void (await lab.breakLinks([{ network: 'tunnel', between: [one, other] }]));
  if (command === 'isolate') {
    const names = lab.machines.map(({ name }) => name);
    return void (await lab.breakLinks(chosen.flatMap(({ name }) => linksBetween(name, names))));
  }
  const actions: Record<string, (machine: LabMachine) => unknown> = {
    off: (machine) => machine.cutPower(),
    on: (machine) => machine.powerOn(),
    hang: (machine) => machine.hang(),
    resume: (machine) => machine.resume(),
    sh: async (machine) => {
      const output = machine.run(script.join(' '));
      return other === undefined ? output : `== ${machine.name}\n${await output.catch(messageOf)}`;
    },
  };
  const action = actions[command];
  if (action === undefined) throw new Error(usage);
  return (await Promise.all(chosen.map(action))).join('\n').trim();
}
