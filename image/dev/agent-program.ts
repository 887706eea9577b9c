/**
 * Builds the device's executable for this machine, for benchmarks. An agent that runs from its sources also
 * loads a TypeScript compiler, which would distort measurements of its memory use.
 *
 *   node image/dev/agent-program.ts             makes out/agent/trivet
 *   node image/dev/agent-program.ts --dynamic   also makes out/agent/trivet-dynamic, with shared libraries
 */
import path from 'node:path';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { checkout, version } from '../base/checkout.ts';
import { buildBinary, buildExecutable, placeBinary } from '../builder/binary/binary.ts';
import { hostArchitecture } from '../builder/tools/tools.ts';

const options = { checkout, version, architecture: hostArchitecture, cache: openCache() };
const place = (source: string, name: string): Promise<void> =>
  placeBinary(source, path.join(checkout, 'out/agent', name));

try {
  if (process.argv.includes('--dynamic')) {
    const { file, dynamicFile } = await buildBinary(options);
    await place(file, 'trivet');
    await place(dynamicFile, 'trivet-dynamic');
  } else {
    await place((await buildExecutable(options)).file, 'trivet');
  }
} catch (error) {
  console.error(`agent-program: ${error instanceof BuildError ? error.message : String(error)}`);
  process.exitCode = 1;
}
