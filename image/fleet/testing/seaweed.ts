/** Runs SeaweedFS from the PATH as an S3 server for a test. */
import { type ChildProcess, type StdioOptions, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { freePorts } from '../../../runtime/testing/free-ports.ts';
import { until } from '../../../runtime/testing/until.ts';

const program = String(spawnSync('sh', ['-c', 'command -v weed']).stdout).trim();
export const withSeaweed = { skip: program === '' && 'needs SeaweedFS (weed) in the PATH' };
export const bucketKey = { AWS_ACCESS_KEY_ID: 'test-id', AWS_SECRET_ACCESS_KEY: 'test-secret' };

type Spawn = (program: string, words: readonly string[], stdio: StdioOptions) => ChildProcess;
const here: Spawn = (file, words, stdio) => spawn(file, words, { stdio });

/** Returns the port of S3. The server listens only at `address`. */
export async function startSeaweed(
  t: Pick<Test, 'teardown'>,
  address = '127.0.0.1',
  start = here,
  identities: readonly object[] = [],
): Promise<number> {
  const directory = mkdtempSync(path.join(tmpdir(), 'seaweed-'));
  const at = (name: string) => path.join(directory, name);
  const credentials = [
    { accessKey: bucketKey.AWS_ACCESS_KEY_ID, secretKey: bucketKey.AWS_SECRET_ACCESS_KEY },
  ];
  writeFileSync(
    at('s3.json'),
    JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }, ...identities] }),
  );
  const names = ['s3', 'master', 'volume', 'filer'].flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);
  const ports = await freePorts(names.length);
  const words = [
    `-logdir=${directory}`,
    'server',
    `-dir=${directory}`,
    `-ip=${address}`,
    `-ip.bind=${address}`,
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=64',
    '-volume.max=100',
    '-volume.minFreeSpace=100MiB',
    '-s3',
    '-s3.port.iceberg=0',
    `-s3.config=${at('s3.json')}`,
    `-s3.localSocket=${at('s3.sock')}`,
    `-filer.localSocket=${at('filer.sock')}`,
    ...names.map((name, index) => `-${name}=${ports[index]}`),
  ];
  const log = openSync(at('log'), 'w');
  const child = start(program, words, ['ignore', log, log]);
  const ended = once(child, 'close');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(directory, { recursive: true });
  });
  await until(
    'SeaweedFS serves S3',
    () => /Start Seaweed S3 API Server/.test(readFileSync(at('log'), 'utf8')),
    120,
  );
  return ports[0]!;
}
