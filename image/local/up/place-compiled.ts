/** Compiles the C files that only local nodes need, and keeps the results in the cache. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { dnsListener, dnsPort } from '../../../runtime/kubernetes/network/node-network.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { run } from '../../base/process/run.ts';
import { findToolchain } from '../../builder/binary/static/toolchain.ts';
import { placeCopy } from '../../builder/root/place.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';

export interface CompiledFile {
  readonly source: string;
  readonly flags: readonly string[];
  /** The path of the result in the node's system. */
  readonly target: string;
}

export async function placeCompiled(system: string, cache: Cache, file: CompiledFile): Promise<void> {
  const { source, flags, target } = file;
  const toolchain = await findToolchain(hostArchitecture);
  const key = cacheKey({ source: await readFile(source, 'utf8'), flags, toolchain: toolchain.identity });
  const directory = await cached(cache, 'node-compiled', key, async (output) => {
    await run(toolchain.c, [...flags, source, '-o', path.join(output, 'result')]);
  });
  await placeCopy(system, target, path.join(directory, 'result'));
}

/** Takes the place of the image's socket unit. */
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
