/**
 * Bundles the agent for local nodes. They run the bundles with Trivet's own Node, because linking the static
 * executable would add minutes to the first start.
 */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { commitOf } from '../../../runtime/base/version.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { checkout, version } from '../../base/checkout.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';

/** Returns a directory in the cache with `trivet.cjs` and the files that it needs. */
export function provideAgent(cache: Cache): Promise<string> {
  return cached(cache, 'local-agent', cacheKey({ version, sources: listSources() }), (output) =>
    bundleAgent(cache, output, commitOf(checkout)),
  );
}

export async function bundleAgent(cache: Cache, directory: string, commit: string): Promise<void> {
  // Load the bundler only now, because most starts find the bundles in the cache.
  const { bundleRuntime } = await import('../../builder/binary/bundle.ts');
  const { addSchemas } = await import('../../builder/binary/schemas.ts');
  const bundledFiles = await bundleRuntime({
    checkout,
    version,
    architecture: hostArchitecture,
    linkage: 'dynamic',
    commit,
    outputDirectory: directory,
  });
  await addSchemas({ checkout, cache, bundleDirectory: directory, bundledFiles });
}

/** Lists the sources with the times of their last changes, which is quicker than reading them. */
function listSources(): readonly string[] {
  const files = ['runtime', 'image/base/formats', 'image/builder/binary', 'image/builder/generate'].flatMap(
    (folder) =>
      readdirSync(path.join(checkout, folder), { recursive: true, encoding: 'utf8' })
        .filter((name) => /\.(tsx?|css|html|svg)$/.test(name) && !name.endsWith('.test.ts'))
        .map((name) => path.join(checkout, folder, name)),
  );
  return [...files, path.join(checkout, 'package.json')]
    .sort()
    .map((file) => `${file} ${statSync(file).ctimeMs}`);
}
