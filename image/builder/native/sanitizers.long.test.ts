/** Repeats the tests of the C programs with a build under AddressSanitizer and UBSan. */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, globSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { cannotChangeOwners } from './testing/namespaces.ts';

const timeout = 900_000;
t.setTimeout(timeout);

const folder = t.testdir();
const native = path.join(folder, 'native');
const reports = path.join(folder, 'reports');
mkdirSync(reports);
// Some jobs give up their capabilities, and must still be able to report.
chmodSync(reports, 0o777);

// The programs get no environment from their tests. The search for leaks needs ptrace, which containers
// forbid.
const options = JSON.stringify(`log_path=${reports}/report:detect_leaks=0`);
const defaults = path.join(folder, 'defaults.c');
writeFileSync(
  defaults,
  ['asan', 'ubsan']
    .map((name) => `const char *__${name}_default_options(void) { return ${options}; }\n`)
    .join(''),
);

// Without -no-pie, older versions of AddressSanitizer crash on kernels with strong address randomization.
const flags = '-g -O1 -D_GNU_SOURCE -no-pie -fsanitize=address,undefined -static-libasan -static-libubsan';
const cwd = import.meta.dirname;
// The sanitizers must fit the host's C library, so this test uses the host's GCC.
const sources = [...globSync('source/**/*.c', { cwd }), defaults];
execFileSync('gcc', [...flags.split(' '), ...sources, '-ljansson', '-o', native], { cwd });

for (const name of ['cni', 'helper', 'copy-tree', 'floating', 'disk-guard', 'replicas']) {
  t.test(`${name}.test.ts passes without a report`, { skip: cannotChangeOwners, timeout }, async (t) => {
    const { status, stdout } = spawnSync(process.execPath, [path.join(cwd, `${name}.test.ts`)], {
      env: { ...process.env, TRIVET_NATIVE: native },
      encoding: 'utf8',
    });
    t.equal(status, 0, 'its assertions hold', { failed: stdout.match(/^ *not ok .*/gm) });
    t.strictSame(
      readdirSync(reports).map((file) => readFileSync(path.join(reports, file), 'utf8')),
      [],
    );
  });
}
