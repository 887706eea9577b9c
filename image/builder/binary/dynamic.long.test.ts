/**
 * The dynamic executable, which pkg makes, must give the same answers as the static one. Only the error for
 * an unknown addon differs.
 */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { checkout, version } from '../../base/checkout.ts';
import { buildBinary } from './binary.ts';
import { example, expectedOfExample } from './testing/example.ts';

t.test(
  'buildBinary also makes a dynamic executable, which gives the same answers as the static one',
  { timeout: 1_200_000 },
  async (t) => {
    const { file, dynamicFile } = await buildBinary({
      checkout,
      version,
      entryPoints: example,
      architecture: architectureOf('x86_64'),
      cache: openCache(),
    });
    t.match(
      execFileSync('file', ['-b', dynamicFile], { encoding: 'utf8' }),
      /dynamically linked, interpreter/,
    );
    const directory = t.testdir({ static: {}, dynamic: {} });
    const run = (program: string, name: string): object => {
      const own = path.join(directory, name);
      // The dynamic executable writes SQLite's addon into this directory. TZ makes the result independent of
      // this machine's time zone.
      const env = { PKG_NATIVE_CACHE_PATH: own, TZ: 'UTC' };
      return JSON.parse(execFileSync(program, [own, program], { env, encoding: 'utf8' }));
    };
    t.same(run(file, 'static'), expectedOfExample);
    const { otherAddon, ...others } = run(dynamicFile, 'dynamic') as typeof expectedOfExample;
    t.match(otherAddon, /cannot open shared object file/);
    t.same({ ...others, otherAddon: expectedOfExample.otherAddon }, expectedOfExample);
  },
);
