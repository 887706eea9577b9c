/** Describes how to compile and run `dns-sockets.c`, which takes the place of the image's socket unit. */
import path from 'node:path';
import { dnsListener, dnsPort } from '../../../runtime/kubernetes/network/node-network.ts';
import type { CompiledFile } from './place-compiled.ts';

export const dnsSocketsProgram: CompiledFile = {
  source: path.join(import.meta.dirname, 'dns-sockets.c'),
  flags: ['-Os', '-D_GNU_SOURCE', '-Wall', '-Wextra', '-Werror', '-static', '-s'],
  target: 'usr/lib/trivet/dns-sockets',
};

export const holdDnsSockets = `/${dnsSocketsProgram.target} hold ${dnsListener} ${dnsPort}`;

/** Changes a shell command that ends with `exec PROGRAM`, so that the program inherits the sockets. */
export function withDnsSockets(command: string): string {
  return command.replace('exec ', `exec /${dnsSocketsProgram.target} pass `);
}
