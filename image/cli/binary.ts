/**
 * `trivet binary`: builds only the executable, for one or more architectures, and reports progress, sizes and
 * times.
 */

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { oneLine, writeUnfiltered } from '../../runtime/base/terminal-output.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import {
  type ArchitectureName,
  architectureNames,
  architectureOf,
  isArchitectureName,
} from '../base/architecture.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { sweepCache } from '../base/cache/sweep.ts';
import { checkout, version } from '../base/checkout.ts';
import { Progress } from '../base/progress.ts';
import { buildExecutable, placeBinary } from '../builder/binary/binary.ts';
import { writeEngineArchive } from '../builder/binary/engine/engine-archive.ts';
import { writeRelinkKit } from '../builder/binary/relink/relink-kit.ts';
import { type Apt, openApt, updateLists } from '../builder/packages/apt.ts';
import { noSecurityWarning } from '../builder/packages/lists.ts';
import { hostArchitecture } from '../builder/tools/tools.ts';
import { applyMirrorOptions } from './mirror-options.ts';

interface BuiltExecutable {
  readonly architecture: string;
  readonly file: string;
  readonly sizeBytes: number;
  readonly node: string;
  readonly relinkKit?: string;
  readonly engine?: string;
}

/** Writes `OUT/trivet-ARCH` for each architecture, and prints path and size. */
export async function binaryCommand(input: Input): Promise<void> {
  applyMirrorOptions(input);
  const out = input.text('out') ?? '';
  const names = parseArchitectures(input.text('arch') ?? hostArchitecture.name);
  const announce = process.stderr.isTTY
    ? (line: string) => writeUnfiltered(process.stderr, `${oneLine(line)}\r`)
    : undefined;
  const progress = new Progress((line) => process.stderr.write(`${line}\n`), announce);
  const cache = openCache();
  await sweepCache(cache);
  const executables: BuiltExecutable[] = [];
  for (const name of names) {
    const architecture = architectureOf(name);
    await refreshLists(await openApt(cache, architecture.debian), progress);
    const built = await buildExecutable({
      checkout,
      architecture,
      version,
      cache,
      progress,
      withInstaller: true,
    });
    const file = path.join(out, `trivet-${name}`);
    await placeBinary(built.file, file);
    const sizeBytes = (await stat(file)).size;
    const relinkKit = `${file}.relink.tar.gz`;
    if (input.flag('relinkKit')) {
      await progress.stage(`${name} relink kit`, () =>
        writeRelinkKit({ architecture, executable: built, cache, output: relinkKit }),
      );
    }
    const engine = path.join(out, `trivet-engine-${name}.tar.gz`);
    if (input.flag('engine')) {
      await progress.stage(`${name} engine`, () =>
        writeEngineArchive({ architecture, cache, output: engine }),
      );
    }
    executables.push({
      architecture: name,
      file,
      sizeBytes,
      node: built.nodeVersion,
      ...(input.flag('relinkKit') ? { relinkKit } : {}),
      ...(input.flag('engine') ? { engine } : {}),
    });
  }
  const seconds = progress.totalSeconds;
  if (input.flag('json')) {
    process.stdout.write(`${JSON.stringify({ executables, stages: progress.times, seconds }, null, 2)}\n`);
    return;
  }
  for (const { file, sizeBytes, node, relinkKit, engine } of executables) {
    process.stdout.write(`${file}  ${(sizeBytes / 1e6).toFixed(1)} MB, static, Node ${node}\n`);
    if (relinkKit !== undefined) process.stdout.write(`${relinkKit}  to link the executable again\n`);
    if (engine !== undefined) process.stdout.write(`${engine}  for trivet install --engine\n`);
  }
  process.stdout.write(`built in ${seconds.toFixed(1)} s\n`);
}

/** The executable contains the C library, which should have its security updates. */
async function refreshLists(apt: Apt, progress: Progress): Promise<void> {
  const { dates, warnings } = await updateLists(apt, false).catch(async (error: Error) => {
    if (!(error instanceof BuildError) || error.code !== 'packages') throw error;
    const earlier = await updateLists(apt, true).catch(() => Promise.reject(error));
    progress.warn(`the package lists of an earlier build are used. ${error.message}`);
    return earlier;
  });
  for (const warning of warnings) progress.warn(warning);
  if (!('debian-security' in dates)) progress.warn(noSecurityWarning);
}

function parseArchitectures(text: string): readonly ArchitectureName[] {
  return [...new Set(text.split(','))].map((name) => {
    if (isArchitectureName(name)) return name;
    throw new BuildError(
      'usage',
      `--arch ${text}: there is no architecture "${name}"; name one or more of these, with commas: ${architectureNames.join(', ')}`,
    );
  });
}
