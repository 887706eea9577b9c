/** The web server of the line. It answers iPXE, and takes the reports of installers and tests. */
import { once } from 'node:events';
import { createReadStream, statSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { BlockList, isIPv4 } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { readBody } from '../../../../runtime/base/http/read-body.ts';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { cleanSerial } from '../../../../runtime/cluster/vouchers/format/clean-serial.ts';
import { reportSchema, reportVariable } from '../../../../runtime/machine/installer/factory-protocol.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { BootFiles } from './boot-files.ts';
import type { Line } from './line.ts';

/** This computer on the factory's network. */
export interface LineAddress {
  readonly address: string;
  readonly prefix: number;
  readonly port: number;
}

export interface ServeOptions extends LineAddress {
  readonly line: Line;
  readonly files: BootFiles;
  /** Called if a step cannot be saved, for example. The machine then gets nothing, and asks again. */
  readonly onError: (text: string) => void;
}

const maxReportBytes = 2 ** 18;
/** After a successful exit, UEFI would show its menu in place of trying the disk. */
const nextDevice = '#!ipxe\nexit 1\n';

/** The first script of each machine. It tells the server what only iPXE knows. */
export function startScript({ address, port }: LineAddress): string {
  // The serial number is last, because iPXE leaves its + and & as they are.
  const facts = { card: 'netX/mac', platform: 'platform', serial: 'serial:uristring' };
  const query = Object.entries(facts).map(([name, setting]) => `${name}=\${${setting}}`);
  return `#!ipxe\nchain http://${address}:${port}/boot?${query.join('&')} || exit 1\n`;
}

/** @throws BuildError */
export async function serveLine(options: ServeOptions): Promise<Server> {
  const { address, prefix, port } = options;
  const network = new BlockList();
  network.addSubnet(address, prefix);
  const server = createServer((request, response) =>
    answer(options, request, response).catch((error: unknown) => {
      if (response.headersSent || request.socket.destroyed) return void response.destroy();
      options.onError(messageOf(error));
      response.writeHead(500).end('the command cannot save this step');
    }),
  );
  // Linux also accepts connections to this address through its other cards.
  server.on('connection', (socket) => network.check(socket.remoteAddress ?? '') || socket.destroy());
  await once(server.listen(port, address), 'listening').catch((cause: unknown) => {
    const text = `Cannot listen on ${address}:${port}: ${messageOf(cause)}. Is the command running already?`;
    throw new BuildError('factory', text, { cause });
  });
  return server;
}

async function answer(options: ServeOptions, request: IncomingMessage, response: ServerResponse) {
  const { line, files } = options;
  const { pathname = '', search = '' } = URL.parse(request.url ?? '', 'http://line') ?? {};
  if (pathname === '/boot')
    return void response.end(bootScript(options, search, request.socket.remoteAddress ?? ''));
  const [, token = '', name] = pathname.split('/');
  if ((name === 'kernel' || name === 'initrd') && line.isLoading(token)) {
    response.setHeader('content-length', statSync(files[name]).size);
    return await pipeline(createReadStream(files[name]), response);
  }
  const body = name === 'report' ? await readBody(request, maxReportBytes) : null;
  const report = orNull(() => reportSchema.parse(JSON.parse(String(body))));
  const result = report && line.report(token, report);
  if (result === null)
    response.writeHead(404).end('the command serves a batch without this machine: start it from the network');
  else response.end(JSON.stringify(result));
}

function bootScript(options: ServeOptions, search: string, from: string): string {
  const query = new URLSearchParams(
    search.replace(/(?<=&serial=).*/, (serial) => serial.replace(/[+&]/g, encodeURIComponent)),
  );
  const { line, files, address, prefix, port } = options;
  const card = query.get('card')?.toLowerCase() ?? '';
  if (!/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/.test(card) || !isIPv4(from)) return nextDevice;
  const hasBios = query.get('platform') === 'pcbios';
  const token = line.boot(cleanSerial(query.get('serial') ?? ''), { card, hasBios });
  if (token === null) return nextDevice;
  const url = `http://${address}:${port}/${token}`;
  // The installer keeps the address that iPXE has leased, so it needs no DHCP client.
  const words = `${reportVariable}=${url}/report/${files.imageId} trivet_card=${card} trivet_address=${from}/${prefix}`;
  // The kernel would otherwise unpack the initrd into a tmpfs, which takes only half of the free memory.
  const commands = [
    `kernel ${url}/kernel ${files.commandLine} rootfstype=ramfs ${words}`,
    `initrd ${url}/initrd`,
    'boot',
  ];
  return `#!ipxe\n${commands.map((command) => `${command} || exit 1\n`).join('')}`;
}
