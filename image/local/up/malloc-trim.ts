/**
 * Lets the agent of a local node return malloc's free pages, as the static executable does. Without this,
 * a busy agent keeps much free memory in the arenas of its threads.
 */
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { placeText } from '../../builder/root/place.ts';
import { placeCompiled } from './place-compiled.ts';

/** The agent's Node must load this file first. */
export const trimPreload = 'usr/lib/trivet/trim-malloc.cjs';

const source = path.join(import.meta.dirname, '../../builder/binary/static/glue/memory.c');
/** Node finds an addon by this name, and has the C library already. */
const flags = ['-Os', '-shared', '-fPIC', '-nostdlib', '-Dglue_register_memory=napi_register_module_v1'];
const addon = 'memory.node';

export async function placeMallocTrim(system: string, cache: Cache): Promise<void> {
  await placeCompiled(system, cache, { source, flags, target: path.join(path.dirname(trimPreload), addon) });
  await placeText(system, trimPreload, `globalThis.trimMalloc = require('./${addon}').trimMalloc;\n`);
}
