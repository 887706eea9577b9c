/** Runs MinIO from the PATH as an S3 server that enforces IAM policies, and registers sites with its `mc`. */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import type { Test } from 'tap';
import { freePorts } from '../../../../runtime/testing/free-ports.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { bucketKey } from '../../testing/seaweed.ts';

const isInstalled = spawnSync('sh', ['-c', 'command -v minio && command -v mc']).status === 0;
export const withMinio = { skip: !isInstalled && 'needs MinIO (minio and mc) in the PATH' };

/**
 * The server has the bucket `shops`, and the alias `s3` for `mc`. A host below `domain` names a bucket.
 * @param inside an address, and a process whose network namespace has it. Default: loopback
 */
export async function startMinio(
  t: Pick<Test, 'teardown'>,
  region = '',
  domain = '',
  inside?: { readonly address: string; readonly pid: number },
) {
  const command = (...words: string[]): [string, string[]] =>
    inside ? ['nsenter', ['--target', String(inside.pid), '--net', ...words]] : [words[0]!, words.slice(1)];
  const directory = mkdtempSync(path.join(tmpdir(), 'minio-'));
  const host = `${inside?.address ?? '127.0.0.1'}:${(await freePorts(1))[0]}`;
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = bucketKey;
  const env = {
    PATH: process.env.PATH,
    HOME: directory,
    MINIO_ROOT_USER: id,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_SITE_REGION: region,
    MINIO_DOMAIN: domain,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
    MC_HOST_s3: `http://${id}:${secret}@${host}`,
  };
  const child = spawn(
    ...command('minio', 'server', '--quiet', '--address', host, path.join(directory, 'data')),
    {
      env,
      stdio: 'ignore',
    },
  );
  const ended = once(child, 'close');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(directory, { recursive: true });
  });
  const mc = async (words: string) =>
    (await promisify(execFile)(...command('mc', ...words.split(' ')), { env })).stdout;
  await until('MinIO has made the bucket', () => mc(`mb --region=${region} s3/shops`), 120);
  return {
    address: `s3:http://${host}/shops`,
    mc,
    /** Does what docs/fleet.md#the-bucket says, for the folder of a batch. */
    register: async (batch: string): Promise<void> => {
      for (const row of readFileSync(path.join(batch, 'credentials.csv'), 'utf8')
        .trim()
        .split('\n')
        .slice(1)) {
        const [site = '', user, password] = row.split(',');
        await mc(`admin user add s3 ${user} ${password}`);
        await mc(`admin policy create s3 site-${user} ${path.join(batch, site, 'policy.json')}`);
        await mc(`admin policy attach s3 site-${user} --user ${user}`);
      }
    },
  };
}
