/** Talks to a running HAProxy through the sockets of its master and its current worker. */
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from '../../../base/host/sockets.ts';
import { poll } from './poll.ts';
import type { RunningServers, ServerState } from './servers.ts';

const timeoutMilliseconds = 30_000;
/** A line of commands must fit into HAProxy's buffer of 16 KiB. */
const commandsPerLine = 20;

export interface ProxyLoad {
  readonly connections: number;
  readonly limit: number;
}

export class ProxyControl {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns null if HAProxy does not run. */
  async worker(): Promise<{
    readonly description: string;
    readonly pid: number;
    readonly load: ProxyLoad;
  } | null> {
    const info = await this.#ask('worker', 'show info').catch(nullIfDown);
    if (info === null) return null;
    return {
      description: /^description: (.*)$/im.exec(info)?.[1] ?? '',
      pid: Number(/^Pid: (\d+)/m.exec(info)?.[1]),
      load: {
        connections: Number(/^CurrConns: (\d+)/m.exec(info)?.[1]),
        limit: Number(/^Maxconn: (\d+)/m.exec(info)?.[1]),
      },
    };
  }

  async servers(): Promise<RunningServers> {
    const names = (await this.#ask('worker', 'show backend')).split('\n');
    const backends = new Map(names.map((name) => [name, new Map<string, ServerState>()]));
    for (const line of (await this.#ask('worker', 'show servers state')).split('\n')) {
      const [, backend = '', , server, , , adminState, , , seconds] = line.split(' ');
      // The lowest bit says that a command has disabled the server.
      const state = { isEnabled: Number(adminState) % 2 === 0, secondsSinceChange: Number(seconds) };
      if (server !== undefined) backends.get(backend)?.set(server, state);
    }
    return backends;
  }

  /** Returns false, and skips the other commands, if HAProxy could not add a server. */
  async changeServers(commands: readonly string[]): Promise<boolean> {
    const isAddition = (command: string) => command.startsWith('add ');
    const additions = commands.filter(isAddition);
    const added = (await this.#askAll(additions)).match(/New server registered/g) ?? [];
    if (added.length < additions.length) return false;
    await this.#askAll(commands.filter((command) => !isAddition(command)));
    return true;
  }

  /** Starts a new worker, which takes over the listening sockets. The old one finishes its connections. */
  async reload(): Promise<void> {
    // An older HAProxy closes the connection instead of answering.
    await this.#ask('master', 'reload').catch(nullIfDown);
  }

  /** Counts the current worker, and the old ones that still have connections. */
  async countWorkers(): Promise<number> {
    return (await this.#processes()).match(/^\d+ +worker/gm)?.length ?? 0;
  }

  /** Returns false if HAProxy does not run. */
  async terminate(): Promise<boolean> {
    const pid = /^([1-9]\d*) +master/m.exec(await this.#processes())?.[1];
    return pid !== undefined && process.kill(Number(pid), 'SIGTERM');
  }

  /** The master executes itself again after a start or reload, so it listens later than its worker. */
  async #processes(): Promise<string> {
    let list = '';
    const isKnown = await poll(async () => {
      list = (await this.#ask('master', 'show proc').catch(nullIfDown)) ?? '';
      return list !== '' || (await this.worker()) === null;
    });
    if (!isKnown) throw new Error("HAProxy's master does not answer");
    return list;
  }

  async #askAll(commands: readonly string[]): Promise<string> {
    let answers = '';
    for (let at = 0; at < commands.length; at += commandsPerLine)
      answers += await this.#ask('worker', commands.slice(at, at + commandsPerLine).join(';'));
    return answers;
  }

  #ask(who: 'master' | 'worker', line: string): Promise<string> {
    const socket = connect(path.join(this.#directory, `${who}.sock`));
    socket.setTimeout(timeoutMilliseconds, () =>
      socket.destroy(new Error(`HAProxy's ${who} does not answer`)),
    );
    // Only the master waits for further commands.
    if (who === 'master') socket.end(`${line}\n`);
    else socket.write(`${line}\n`);
    return text(socket);
  }
}

function nullIfDown(error: NodeJS.ErrnoException): null {
  if (['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(error.code ?? '')) return null;
  throw error;
}
