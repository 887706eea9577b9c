/** Runs `trivet` as a person does on another computer, with an operator's key. */
import { spawn } from 'node:child_process';
import path from 'node:path';
import type { Test } from 'tap';
import { provideOperatorKey } from '../../../cluster/operator/operator-key.ts';
import { mainFile } from '../../../testing/program.ts';

export interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Runs `trivet` like a user, without this machine's own configuration and keys. */
export function trivet(home: string, ...words: readonly string[]): Promise<Ended> {
  const child = spawn(process.execPath, [mainFile, ...words], {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: home,
    env: {
      PATH: process.env.PATH,
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
      HOME: home,
      XDG_CONFIG_HOME: home,
    },
  });
  const texts = { out: '', err: '' };
  child.stdout.on('data', (chunk: Buffer) => (texts.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (texts.err += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, ...texts })));
}

/**
 * Creates a home directory with a key. The key has operator rights only if a node's configuration lists it.
 */
export function makePerson(t: Test, name: string) {
  const home = path.join(t.testdirName, name);
  const { publicKey, privateKey } = provideOperatorKey(path.join(home, 'trivet'));
  return { home, publicKey, privateKey, keys: path.join(home, 'trivet') };
}
