/**
 * `npm run generate`: makes the schemas of the Kubernetes API that the runtime reads, if they are missing or
 * out of date.
 *
 *   node image/builder/generate/main.ts             fetches what the cache lacks
 *   node image/builder/generate/main.ts --offline   uses only the cache
 *   node image/builder/generate/main.ts --quiet     prints nothing when there is nothing to do
 */
import { BuildError } from '../../base/build-error.ts';
import { openCache } from '../../base/cache/cache.ts';
import { generate, generatedDirectory } from './generate.ts';

const known = ['--offline', '--quiet'];

async function main(options: readonly string[]): Promise<void> {
  const unknown = options.filter((option) => !known.includes(option));
  if (unknown.length > 0) {
    throw new BuildError('usage', `unknown option "${unknown.join(' ')}": use ${known.join(' or ')}.`);
  }
  const startedAt = performance.now();
  const isNew = await generate({
    cache: openCache(),
    offline: options.includes('--offline'),
    directory: generatedDirectory,
  });
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  if (isNew) console.log(`generate: generated the schemas of the Kubernetes API (${seconds} s)`);
  else if (!options.includes('--quiet')) console.log(`generate: nothing to do (${seconds} s)`);
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof BuildError)) throw error;
  console.error(`generate: ${error.message}`);
  process.exitCode = error.exitCode;
}
