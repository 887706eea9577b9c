import { mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { joinNotices } from '../../../runtime/machine/licenses/notices.ts';
import { architectureOf } from '../../base/architecture.ts';
import { provideExecutable } from './reuse-executable.ts';

t.test('provideExecutable builds again after each change of its inputs, and only then', async (t) => {
  const checkout = t.testdir({
    image: { 'bundle.ts': 'a' },
    runtime: { deep: { 'main.ts': 'a' } },
    node_modules: { zod: { 'index.js': 'a' } },
  });
  const at = (name: string): string => path.join(checkout, name);
  const toolchain = { c: '', cxx: '', identity: 'gcc', linked: { tree: '', packages: [] } };
  const cache = { directory: at('cache') };
  const options = { checkout, cache, architecture: architectureOf('x86_64'), version: '1', toolchain };
  const executable = { file: at('cache/executable/key/trivet'), nodeVersion: '26', notices: joinNotices([]) };
  const builds = async (changed = {}): Promise<boolean> => {
    let hasBuilt = false;
    const result = await provideExecutable({ ...options, ...changed }, async () => {
      hasBuilt = true;
      mkdirSync(path.dirname(executable.file), { recursive: true });
      return { ...executable, sources: [at('node_modules/zod/index.js')] };
    });
    t.strictSame(result, executable);
    return hasBuilt;
  };
  t.strictSame([await builds(), await builds()], [true, false]);
  for (const name of ['image/bundle.ts', 'runtime/deep/main.ts', 'node_modules/zod/index.js']) {
    const { atime, mtime } = statSync(at(name));
    // The kernel's dates advance in steps of some milliseconds.
    await sleep(20);
    writeFileSync(at(name), 'b');
    utimesSync(at(name), atime, mtime);
    t.strictSame([await builds(), await builds()], [true, false], name);
  }
  for (const changed of [
    { version: '2' },
    { architecture: architectureOf('arm64') },
    { withInstaller: true },
    { toolchain: { ...toolchain, identity: 'newer' } },
  ])
    t.ok(await builds(changed), Object.keys(changed).join());
  rmSync(at('cache/executable/key'), { recursive: true });
  t.ok(await builds(), 'the cache has dropped the executable');
});
