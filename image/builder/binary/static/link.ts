/**
 * Links the second program of the executable (the "linked part") from the glue (our own code in glue/),
 * SQLite, and Debian's static C and C++ libraries. The program's addresses are fixed, and come after Node's.
 * It is a complete static program whose main function starts Node. merge.ts then joins both programs into one
 * file.
 */
import { hash } from 'node:crypto';
import { copyFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cached, cacheKey } from '../../../base/cache/cache.ts';
import { buildEnvironment, run } from '../../../base/process/run.ts';
import type { BuildContext } from '../../context.ts';
import {
  nodeSymbolsScript,
  relocationsAssembly,
  threadBlockSymbol,
  threadLocalAssembly,
  wantedSymbols,
} from './generate.ts';
import { linkedAddress, type NodeFacts } from './node-facts.ts';

export interface LinkOptions extends Pick<BuildContext, 'cache' | 'architecture' | 'toolchain'> {
  readonly facts: NodeFacts;
  /** The directory made by compileSqlite. */
  readonly sqliteObjects: string;
}

const glueDirectory = path.join(import.meta.dirname, 'glue');
const glueFlags = ['-O2', '-std=gnu23', '-fno-pie', '-Wall', '-Wextra', '-Werror', '-ffunction-sections'];

/** `objects` has the object files of the glue and of SQLite, and `link.sh`, which links them again. */
export async function linkBesideNode(options: LinkOptions) {
  const { facts, architecture, toolchain } = options;
  const generated = {
    'relocations.S': relocationsAssembly(facts),
    'thread-local.S': threadLocalAssembly(facts, architecture),
    'node-symbols.ld': nodeSymbolsScript(facts),
    'link.sh': linkScript(options),
  };
  const glue = await readGlue();
  const key = cacheKey({
    glue,
    glueFlags,
    toolchain: toolchain.identity,
    generated: Object.entries(generated).map(([name, text]) => [name, hash('sha256', text)]),
    // The name of a cached directory is a hash of its inputs.
    sqlite: path.basename(options.sqliteObjects),
  });
  const directory = await cached(options.cache, 'linked', key, async (output) => {
    const objects = path.join(output, 'objects');
    await mkdir(objects);
    const sources = [...glue, ...Object.entries(generated)];
    for (const [name, text] of sources) await writeFile(path.join(objects, name), text);
    for (const name of sqliteObjectNames) {
      await copyFile(path.join(options.sqliteObjects, name), path.join(objects, name));
    }
    for (const [name] of sources.filter(([source]) => /\.[cS]$/.test(source))) {
      await run(toolchain.c, [...glueFlags, '-c', name, '-o', objectName(name)], { cwd: objects });
    }
    await run('sh', ['link.sh', '../linked.elf'], {
      cwd: objects,
      env: buildEnvironment({ CXX: toolchain.cxx }),
      shownAs: 'sh link.sh',
    });
  });
  return { file: path.join(directory, 'linked.elf'), objects: path.join(directory, 'objects') };
}

const sqliteObjectNames = ['better_sqlite3.o', 'sqlite3.o'];
const glueObjectNames = ['start.o', 'unwind.o', 'addons.o', 'libc.o', 'memory.o', 'relocations.o'];

/**
 * The link command as a separate shell script, so that anyone with the objects can link them with other
 * libraries.
 */
function linkScript({ architecture, facts }: LinkOptions): string {
  const threadLocal = 'thread-local.o';
  const isFirst = architecture.elf.threadLocalBlock === 'first';
  const linkerFlags = [
    `-Ttext-segment=0x${linkedAddress.toString(16)}`,
    // Without `-u`, the linker would leave these symbols out, because they have only weak references, or
    // none. The order of the objects below puts Node's thread-local block before all other thread-local
    // blocks on arm64, and after them on x86_64.
    ...[threadBlockSymbol, ...wantedSymbols(facts)].map((name) => `-u,${name}`),
    // Produce two segments instead of four, because Node's program header table has no room for more on
    // arm64.
    '-z,noseparate-code',
    '-z,norelro',
    // The glue defines dlopen and related functions; its definitions take precedence over the C library's.
    '-z,muldefs',
    '--eh-frame-hdr',
    '--gc-sections',
    '--build-id=none',
  ];
  return `#!/bin/sh
# Links the part of the executable that replaces the dynamic loader and the shared libraries.
# usage: link.sh OUTPUT
set -eu
cxx=\${CXX:-${architecture.multiarch}-g++}
found() { "$cxx" -print-file-name="$1"; }
exec "$cxx" -static -no-pie -nostdlib \\
${linkerFlags.map((flag) => `  -Wl,${flag} \\`).join('\n')}
  "$(found crt1.o)" "$(found crti.o)" "$(found crtbeginT.o)" \\
  ${[...(isFirst ? [threadLocal] : []), ...glueObjectNames, ...sqliteObjectNames].join(' ')} node-symbols.ld \\
  -Wl,--start-group -lstdc++ -latomic -lm -lgcc -lgcc_eh -lc -Wl,--end-group \\
  ${isFirst ? '' : `${threadLocal} `}"$(found crtend.o)" "$(found crtn.o)" -o "$1"
`;
}

async function readGlue(): Promise<readonly (readonly [string, string])[]> {
  const names = (await readdir(glueDirectory)).sort();
  return Promise.all(
    names.map(async (name) => [name, await readFile(path.join(glueDirectory, name), 'utf8')] as const),
  );
}

function objectName(source: string): string {
  return source.replace(/\.[cS]$/, '.o');
}
