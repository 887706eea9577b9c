/**
 * Runs Debian's Pebble, an ACME server for tests, with a name server that gives one address for all names.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { run } from '../../../../image/base/process/run.ts';
import { debianPrograms } from '../../../../image/builder/packages/testing/debian-programs.ts';
import { freePorts } from '../../../testing/free-ports.ts';
import { until } from '../../../testing/until.ts';

export interface PebbleOptions {
  /** The address at which Pebble listens. */
  readonly address: string;
  /** Where it asks for the answers to its challenges. */
  readonly target: { readonly address: string; readonly port: number };
  readonly validSeconds: number;
  /** A command that enters another network namespace. Default: none. */
  readonly prefix?: readonly string[];
}

export async function startPebble(t: Test, { address, target, validSeconds, prefix = [] }: PebbleOptions) {
  const program = await debianPrograms('pebble');
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-pebble-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const [certificate = '', privateKey = '', config = ''] = ['ca.pem', 'key.pem', 'pebble.json'].map((name) =>
    path.join(directory, name),
  );
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -addext subjectAltName=IP:${address}`;
  await run('openssl', [...request.split(' '), '-out', certificate, '-keyout', privateKey]);
  const [listenAddress, dns = '', management = ''] = (await freePorts(3)).map((port) => `${address}:${port}`);
  const pebble = {
    listenAddress,
    certificate,
    privateKey,
    httpPort: target.port,
    certificateValidityPeriod: validSeconds,
    domainBlocklist: ['blocked.example.net'],
  };
  writeFileSync(config, JSON.stringify({ pebble }));
  let output = '';
  const start = (name: string, ...words: readonly string[]): void => {
    const [first = '', ...rest] = [...prefix, ...program(`usr/bin/${name}`), ...words];
    const env = { PATH: process.env.PATH, PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '25' };
    const child = spawn(first, rest, { env });
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    t.teardown(() => void child.kill('SIGKILL'));
  };
  const unused = ['-http01=', '-https01=', '-tlsalpn01=', '-doh=', '-defaultIPv6='];
  start(
    'pebble-challtestsrv',
    ...unused,
    '-dns01',
    dns,
    '-management',
    management,
    '-defaultIPv4',
    target.address,
  );
  start('pebble', '-strict', '-config', config, '-dnsserver', dns);
  await until(
    'Pebble listens',
    () =>
      (/directory available/.test(output) && /Starting management server/.test(output)) ||
      Promise.reject(output),
  );
  return { url: `https://${listenAddress}/dir`, caFile: certificate, keyFile: privateKey };
}
