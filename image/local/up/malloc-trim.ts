/**
 * Lets the agent of a local node return malloc's free pages, as the static executable does. Without this,
 * a busy agent keeps much free memory in the arenas of its threads.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { run } from '../../base/process/run.ts';
import { findToolchain } from '../../build/binary/static/toolchain.ts';
import { placeCopy, placeText } from '../../build/root/place.ts';
import { hostArchitecture } from '../../build/tools/tools.ts';

/** The agent's Node must load this file first. */
export const trimPreload = 'usr/lib/trivet/trim-malloc.cjs';

const source = path.join(import.meta.dirname, '../../build/binary/static/glue/memory.c');
/** Node finds an addon by this name, and has the C library already. */
const flags = ['-Os', '-shared', '-fPIC', '-nostdlib', '-Dglue_register_memory=napi_register_module_v1'];
const addon = 'memory.node';

export async function placeMallocTrim(system: string, cache: Cache): Promise<void> {
  const toolchain = await findToolchain(hostArchitecture);
  const key = cacheKey({ source: await readFile(source, 'utf8'), flags, toolchain: toolchain.identity });
  const directory = await cached(cache, 'malloc-trim', key, async (output) => {
    await run(toolchain.c, [...flags, source, '-o', path.join(output, addon)]);
  });
  await placeCopy(system, path.join(path.dirname(trimPreload), addon), path.join(directory, addon));
  await placeText(system, trimPreload, `globalThis.trimMalloc = require('./${addon}').trimMalloc;\n`);
}
