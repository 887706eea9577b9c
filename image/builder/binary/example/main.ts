/**
 * A program that uses the same features as the runtime and is built in the same way. The tests run it in a
 * root directory that holds only the executable. It prints one JSON object with a member for each feature.
 *
 *   example DIRECTORY [COMMAND…]
 *
 * COMMAND is the command with which this program can start itself again. The program runs it once as a child
 * process, with the argument `child` added.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { tryDatabase } from './database.ts';
import { tryPlatform } from './platform.ts';

async function main([directory = '.', ...command]: readonly string[]): Promise<object> {
  const file = path.join(directory, 'notes.db');
  const journalOfWorker = await askWorker(file);
  const { tryTls } = await import('./tls.ts');
  return {
    journalOfWorker,
    ...tryDatabase(file),
    ...tryPlatform(),
    ...(await tryTls()),
    child: command.length > 0 ? runChild(command) : null,
  };
}

/**
 * Starts the worker by a path, not by a URL, because the bundles are not real files and are found only by
 * path.
 */
async function askWorker(file: string): Promise<string> {
  // In programs made by pkg, a worker cannot start other workers.
  const mayStartWorker = !('pkg' in process);
  const worker = new Worker(path.join(import.meta.dirname, 'core-thread.cjs'), {
    workerData: { file, mayStartWorker },
  });
  const [answer] = await once(worker, 'message');
  return answer;
}

function runChild([program = '', ...words]: readonly string[]): string {
  return execFileSync(program, [...words, 'child'], { stdio: ['pipe', 'pipe', 'inherit'], encoding: 'utf8' });
}

if (process.argv.at(-1) === 'child') {
  process.stdout.write('the child speaks');
} else {
  main(process.argv.slice(2)).then(
    (result) => process.stdout.write(`${JSON.stringify(result)}\n`),
    (error: unknown) => {
      process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
      process.exitCode = 1;
    },
  );
}
