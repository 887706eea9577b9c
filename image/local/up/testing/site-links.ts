/** Connects the closed networks of local clusters to a test's servers, directly or over a bad link. */
import { once } from 'node:events';
import net from 'node:net';
import { pipeline } from 'node:stream';
import type { Test } from 'tap';
import { type PrivateHost, runScript } from '../../../../runtime/base/private-host/private-host.ts';
import { debianPrograms } from '../../../builder/packages/testing/debian-programs.ts';

type Accept = (socket: net.Socket) => void;

/** A child listens in the host's network, and hands its socket to this process. */
export async function listenIn(t: Test, host: PrivateHost, address: net.ListenOptions, accept: Accept) {
  const script = `const server = net.createServer().listen(${JSON.stringify(address)}, () => process.send('', server, () => server.close()))`;
  const child = host.spawnInNetwork(process.execPath, ['-e', script], ['ignore', 'ignore', 'inherit', 'ipc']);
  const server: net.Server = (await once(child, 'message'))[1];
  server.on('connection', (socket) => accept(socket.unref()));
  t.teardown(() => void server.close());
}

/** Passes connections on to a port on loopback. */
export function relayTo(port: number): Accept {
  return (socket) => void pipeline(socket, net.connect(port, '127.0.0.1'), socket, () => {});
}

interface LinkOptions {
  readonly roundTripMilliseconds: number;
  /** In each direction. */
  readonly lossPercent: number;
}

/**
 * Gives both hosts an interface `wan`. Debian's wirefilter delays and drops the Ethernet frames between them,
 * because not every kernel has netem.
 */
export async function openBadLink(t: Test, ends: readonly [PrivateHost, PrivateHost], options: LinkOptions) {
  const commandOf = await debianPrograms('vdeplug', 'vde-wirefilter');
  const start = (host: PrivateHost, name: string, words: string) => {
    const [loader = '', option = '', libraries, program = ''] = commandOf(`usr/bin/${name}`);
    const all = [option, `${libraries}:${libraries}/vdeplug`, program, ...words.split(' ')];
    // wirefilter needs pipes, but Node gives its children sockets. The programs end with their input.
    const child = host.spawnInNetwork('sh', ['-c', 'cat | "$0" "$@" | cat', loader, ...all]);
    t.teardown(() => void child.stdin?.destroy());
    return { input: child.stdin!, output: child.stdout! };
  };
  for (const host of ends) await runScript(host, 'ip tuntap add wan mode tap && ip link set wan up');
  const plugs = ends.map((host) => start(host, 'vde_plug', 'tap://wan'));
  for (const [index, host] of ends.entries()) {
    const filter = start(
      host,
      'wirefilter',
      `-d ${options.roundTripMilliseconds / 2} -l ${options.lossPercent}`,
    );
    pipeline(plugs[index]!.output, filter.input, () => {});
    pipeline(filter.output, plugs[1 - index]!.input, () => {});
  }
  return {
    /** Both directions together. Frames that are under way count as lost. */
    async countFrames(): Promise<{ readonly sent: number; readonly lost: number }> {
      const texts = await Promise.all(ends.map((host) => runScript(host, 'ip -json -stats link show wan')));
      const sum = (way: string) =>
        texts.reduce((all, text) => all + JSON.parse(text)[0].stats64[way].packets, 0);
      return { sent: sum('tx'), lost: sum('tx') - sum('rx') };
    },
  };
}
