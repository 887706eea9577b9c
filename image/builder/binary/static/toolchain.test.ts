import path from 'node:path';
import t from 'tap';
import { architectureNames, architectureOf } from '../../../base/architecture.ts';
import { run } from '../../../base/process/run.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { findToolchain } from './toolchain.ts';

t.setTimeout(600_000);

for (const target of architectureNames.map(architectureOf)) {
  t.test(
    `the compiler for ${target.name} uses no program, header or library of the host`,
    { timeout: 600_000 },
    async (t) => {
      const cwd = t.testdir({
        'a.cpp': '#include <cstdio>\nint main() { try { throw 7; } catch (int n) { std::printf("%d", n); } }',
      });
      const { cxx, linked } = await findToolchain(target);
      const { stdout, stderr } = await run(cxx, ['-static', '-H', '-Wl,--trace', 'a.cpp', '-save-temps'], {
        cwd,
        env: { PATH: cwd },
      });
      const files = `${stdout}\n${stderr}`.match(/(?<=^|\s)\/\S+/g) ?? [];
      for (const name of ['cstdio', 'libc.a', 'crt1.o'])
        t.ok(
          files.some((file) => path.basename(file) === name),
          name,
        );
      t.strictSame(
        files.filter((file) => !path.resolve(file).startsWith(linked.tree)),
        [],
      );
      const result = await run(target === hostArchitecture ? 'env' : target.emulator, ['./a.out'], { cwd });
      t.equal(result.stdout, '7');
    },
  );
}
