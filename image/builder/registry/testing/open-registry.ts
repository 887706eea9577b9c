/** Runs Debian's docker-registry on loopback, and Debian's skopeo. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { buildEnvironment, run } from '../../../base/process/run.ts';
import { debianPrograms } from '../../packages/testing/debian-programs.ts';

export async function openRegistry(t: Test, directory: string) {
  const commandOf = await debianPrograms('docker-registry', 'skopeo');
  const settings = path.join(directory, 'registry.json');
  const storage = { filesystem: { rootdirectory: path.join(directory, 'registry') } };
  writeFileSync(settings, JSON.stringify({ version: '0.1', storage, http: { addr: '127.0.0.1:0' } }));
  // Without the last variable, skopeo writes its cache below /var/lib if it runs as root.
  const env = buildEnvironment({
    HOME: directory,
    XDG_RUNTIME_DIR: directory,
    OTEL_TRACES_EXPORTER: 'none',
    _CONTAINERS_ROOTLESS_UID: '1',
  });
  const [loader = '', ...words] = commandOf('usr/bin/docker-registry');
  const server = spawn(loader, [...words, 'serve', settings], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const stop = (): void => void server.kill();
  process.once('exit', stop);
  t.teardown(stop);
  const host = await new Promise<string>((resolve, reject) => {
    let log = '';
    server.on('close', () => reject(new Error(log)));
    server.stderr.on('data', (text) => {
      log += text;
      const address = /listening on (127\.0\.0\.1:\d+)/.exec(log)?.[1];
      if (address !== undefined) resolve(address);
    });
  });
  const skopeo = [
    ...commandOf('usr/bin/skopeo').slice(1),
    '--insecure-policy',
    'copy',
    '--dest-tls-verify=false',
  ];
  return { host, stop, copy: (...more: readonly string[]) => run(loader, [...skopeo, ...more], { env }) };
}
