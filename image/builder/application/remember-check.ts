/** Skips a check of manifests that has passed before, because loading the API's code takes seconds. */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import type { ApplicationContext } from './context.ts';

/** A check that has reported something runs every time, because its messages name lines of files. */
export async function checkUnlessPassed<Context extends Pick<ApplicationContext, 'cache' | 'warn' | 'fault'>>(
  context: Context,
  inputs: unknown,
  check: (context: Context) => Promise<unknown>,
): Promise<void> {
  let hasRun = false;
  const markIn = (directory: string): string => path.join(directory, 'reported');
  const result = await cached(context.cache, 'checked-manifests', cacheKey(inputs), async (directory) => {
    const marking = (report: (text: string) => void) => (text: string) => {
      writeFileSync(markIn(directory), '');
      report(text);
    };
    await check({ ...context, warn: marking(context.warn), fault: marking(context.fault) });
    hasRun = true;
  });
  if (!hasRun && existsSync(markIn(result))) await check(context);
}
