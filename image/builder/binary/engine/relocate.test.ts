/**
 * Relocates a program of this machine, and runs it in a mount namespace where /usr/local/lib/trivet exists.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../../../base/architecture.ts';
import { readElfNeeds } from '../../../base/formats/elf/dynamic.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { loaderPath, relocateLoader, relocateProgram } from './relocate.ts';

const architecture = architectureOf(hostArchitecture.name);

t.test('a relocated program uses only the loader and the libraries in /usr/local/lib/trivet', async (t) => {
  const directory = t.testdir({ lib: {} });
  const program = readFileSync('/usr/bin/true');
  const changed = relocateProgram(program, 'true');
  t.equal(changed.length, program.length);
  t.equal(readElfNeeds(changed)?.interpreter, loaderPath);
  writeFileSync(path.join(directory, 'true'), changed);
  writeFileSync(path.join(directory, 'ld'), relocateLoader(readFileSync(architecture.loader), architecture));
  const library = `/usr/lib/${architecture.multiarch}/libc.so.6`;
  writeFileSync(path.join(directory, 'lib/libc.so.6'), readFileSync(library));
  for (const name of ['true', 'ld']) chmodSync(path.join(directory, name), 0o755);
  const script = `
    set -e
    mount -t tmpfs none /usr/local/lib
    cp -r "$1" /usr/local/lib/trivet
    LD_DEBUG=files /usr/local/lib/trivet/true 2>&1`;
  const words = ['--map-root-user', '--mount', 'sh', '-c', script, 'sh', directory];
  const output = execFileSync('unshare', words, { encoding: 'utf8' });
  t.match(output, /file=libc\.so\.6 .*\n.*/);
  t.match(output, '/usr/local/lib/trivet/lib/libc.so.6');
  t.notMatch(output, `/lib/${architecture.multiarch}/`);
});

t.test('relocateProgram does not change a file without a loader', async (t) => {
  const bytes = Buffer.from('#!/bin/sh\n');
  t.equal(relocateProgram(bytes, 'script'), bytes);
});

t.test('relocateLoader refuses a loader that does not contain the expected paths', async (t) => {
  t.throws(() => relocateLoader(Buffer.from('nothing'), architecture), { message: /does not contain/ });
});
