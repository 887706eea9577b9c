/** Prepares what the test files of one run share. Both functions return environment variables for them. */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { provideReleases } from '../released-versions.ts';

/** Bundles the agent. */
export function prepareRun(directory: string): Record<string, string> {
  const agent = path.join(directory, 'agent');
  execFileSync(process.execPath, [path.join(import.meta.dirname, '../test-agent.ts'), agent]);
  return {
    // Hundreds of agents and commands start from the same sources. Without this cache, compiling them is two
    // fifths of an agent's work.
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? path.join(directory, 'compiled'),
    TRIVET_TEST_PROGRAM: path.join(agent, 'trivet.cjs'),
    TRIVET_TEST_RUN: directory,
    TRIVET_SAVED_MACHINES: directory,
  };
}

/** @param texts the sources of the test files */
export function prepareLongRun(texts: readonly string[]): Record<string, string> {
  provideReleases(texts);
  const seed = process.env.TRIVET_SEED ?? String(randomInt(1, 1_000_000));
  console.log(`TRIVET_SEED=${seed} repeats the random choices of this run`);
  return { TRIVET_LONG_TESTS: '1', TRIVET_SEED: seed };
}
