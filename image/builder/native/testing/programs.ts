/** Provides the native programs for this machine, under the names that they have in the image. */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { openCache } from '../../../base/cache/cache.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { buildNative, type NativePrograms } from '../build.ts';

/** `sanitizers.long.test.ts` replaces `native` through the variable. */
export async function buildForHost(): Promise<NativePrograms> {
  const programs = await buildNative({ cache: openCache(), architecture: hostArchitecture });
  return { ...programs, native: process.env.TRIVET_NATIVE ?? programs.native };
}

/** Creates links to `native` in the directory, one for each job. */
export async function linkJobs(directory: string): Promise<void> {
  const { native } = await buildForHost();
  for (const job of ['trivet', 'loopback', 'helper']) symlinkSync(native, path.join(directory, job));
}
