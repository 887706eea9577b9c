/** Runs the static executables of both architectures in a root directory that holds nothing else. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import t, { type Test } from 'tap';
import { builderCommand } from '../../../runtime/testing/commands.ts';
import { type ArchitectureName, architectureNames, architectureOf } from '../../base/architecture.ts';
import { openCache } from '../../base/cache/cache.ts';
import { checkout, version } from '../../base/checkout.ts';
import { hostArchitecture } from '../tools/tools.ts';
import { buildExecutable, type Executable } from './binary.ts';
import type { EntryPoints } from './bundle.ts';
import { again, runInEmptyRoot } from './testing/empty-root.ts';
import { example, expectedOfExample } from './testing/example.ts';
import { sharedExecutable } from './testing/shared-executable.ts';

/** The first build compiles SQLite, and emulated programs run many times slower. */
const timeout = 1_200_000;

function build(name: ArchitectureName, entryPoints: EntryPoints): Promise<Executable> {
  return buildExecutable({
    checkout,
    version,
    entryPoints,
    architecture: architectureOf(name),
    cache: openCache(),
  });
}

function emulatorFor(name: ArchitectureName): string | null {
  return name === hostArchitecture.name ? null : architectureOf(name).emulator;
}

function run(t: Test, name: ArchitectureName, executable: string, ...words: string[]): string {
  const root = path.join(t.testdir(), 'root');
  const { stdout, stderr, status, signal } = runInEmptyRoot({
    root,
    executable,
    words,
    emulator: emulatorFor(name),
  });
  t.equal(status, 0, `the program exits with 0 (${signal ?? 'no signal'}): ${stderr}`);
  return stdout;
}

for (const name of architectureNames) {
  t.test(`the executable for ${name} needs no loader and no library`, { timeout }, async (t) => {
    const directory = t.testdir();
    const file = path.join(directory, `trivet-${name}`);
    await builderCommand.output(['binary', '--arch', name, '--out', directory]);
    t.match(
      execFileSync('file', ['-b', file], { encoding: 'utf8' }),
      /^ELF 64-bit LSB executable.*statically linked/,
    );
    const headers = execFileSync('readelf', ['-hldW', file], { encoding: 'utf8' });
    t.match(headers, /There is no dynamic section in this file/);
    t.notMatch(headers, /INTERP|NEEDED|DYNAMIC/);
    t.match(headers, name === 'arm64' ? /Machine: +AArch64/ : /Machine: +Advanced Micro Devices X86-64/);
  });

  t.test(`trivet --version for ${name} prints its components in an empty root`, { timeout }, async (t) => {
    const { file, nodeVersion } = await sharedExecutable(architectureOf(name));
    const parts = JSON.parse(run(t, name, file, '--version', '--json'));
    t.match(parts, { version, node: nodeVersion, architecture: name, linkage: 'static' });
    t.match(parts.sqlite, /^3\.\d+\.\d+$/);
    t.match(parts.commit, /^([0-9a-f]{12}\+?|unknown)$/);
  });

  t.test(
    `a program for ${name} has all features that the runtime needs, in an empty root`,
    { timeout },
    async (t) => {
      const { file } = await build(name, example);
      const result = JSON.parse(run(t, name, file, '/data', again));
      t.same(result, expectedOfExample);
    },
  );
}

t.test('trivet licenses in a checkout prints a licence of the executable', { timeout }, async (t) => {
  t.match(await builderCommand.output('licenses zod'), /^MIT License/);
});
