/** Runs Debian's docker-registry with TLS on loopback, with Debian's nginx as the image `library/nginx`. */
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { buildEnvironment, run } from '../../../image/base/process/run.ts';
import { sha256OfFile } from '../../../image/builder/disk/write-disk.ts';
import { debianFiles, debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { hostAddress } from '../../../image/local/qemu/lab/gateway.ts';
import { until } from '../../../runtime/testing/until.ts';

const port = 5000;
const nginxSettings = `daemon off; pid /nginx.pid; error_log stderr; events {}
http { access_log off; server { listen 80; root /usr/share/nginx/html; } }`;

/** @param inside the words that run a command in the network of the machines' host */
export async function serveNginx(t: Test, cwd: string, inside: readonly string[]) {
  mkdirSync(path.join(cwd, 'trust'), { recursive: true });
  const commandOf = await debianPrograms('docker-registry', 'skopeo');
  await makeCertificates(cwd);
  await makeArchive(cwd);
  const http = { addr: `127.0.0.1:${port}`, tls: { certificate: 'server.crt', key: 'server.key' } };
  const storage = { filesystem: { rootdirectory: path.join(cwd, 'blobs') } };
  writeFileSync(path.join(cwd, 'settings'), JSON.stringify({ version: '0.1', storage, http }));
  // Without the last variable, skopeo writes its cache below /var/lib.
  const env = buildEnvironment({
    HOME: cwd,
    XDG_RUNTIME_DIR: cwd,
    OTEL_TRACES_EXPORTER: 'none',
    _CONTAINERS_ROOTLESS_UID: '1',
  });
  const start = (program: string) => ['--pdeathsig', 'KILL', ...inside, ...commandOf(`usr/bin/${program}`)];
  const server = spawn('setpriv', [...start('docker-registry'), 'serve', 'settings'], { cwd, env });
  t.teardown(() => void server.kill());
  let log = '';
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (log += text));
  await until('the registry listens', async () => log.includes('listening on'));
  const copy = `--insecure-policy copy --dest-cert-dir trust docker-archive:nginx.tar docker://${http.addr}/library/nginx`;
  await run('setpriv', [...start('skopeo'), ...copy.split(' ')], { cwd, env });
  return { url: `https://${hostAddress}:${port}`, authority: path.join(cwd, 'trust/ca.crt'), log: () => log };
}

async function makeCertificates(cwd: string): Promise<void> {
  const [loader = '', ...openssl] = (await debianPrograms('openssl'))('usr/bin/openssl');
  const request = 'req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2';
  for (const words of [
    '-subj /CN=authority -keyout ca.key -out trust/ca.crt -addext basicConstraints=critical,CA:true',
    `-subj /CN=registry -keyout server.key -out server.crt -CA trust/ca.crt -CAkey ca.key -addext subjectAltName=IP:${hostAddress},IP:127.0.0.1`,
  ])
    await run(loader, [...openssl, ...`${request} ${words}`.split(' ')], { cwd });
}

/** Writes `nginx.tar` as `docker save` does. The second layer has what installation scripts would add. */
async function makeArchive(cwd: string): Promise<void> {
  const shell = (script: string, ...words: string[]) => run('sh', ['-ec', script, 'sh', ...words], { cwd });
  await shell(
    'tar -cf packages.tar -C "$1" --exclude=doc --exclude=man --exclude=gconv --exclude=locale .',
    await debianFiles('nginx'),
  );
  await shell(
    `mkdir -p own/etc; cd own; ln -s usr/lib usr/lib64 .; echo "$1" >etc/site.conf
    echo nobody:x:65534:65534::/:/bin/false >etc/passwd; echo nogroup:x:65534: >etc/group; tar -cf ../own.tar .`,
    nginxSettings,
  );
  const layers = ['packages.tar', 'own.tar'];
  const digests = await Promise.all(
    layers.map(async (file) => `sha256:${await sha256OfFile(path.join(cwd, file))}`),
  );
  const config = { Cmd: ['/usr/sbin/nginx', '-c', '/etc/site.conf'] };
  const documents = {
    'config.json': {
      architecture: 'amd64',
      os: 'linux',
      config,
      rootfs: { type: 'layers', diff_ids: digests },
    },
    'manifest.json': [{ Config: 'config.json', Layers: layers }],
  };
  for (const [file, value] of Object.entries(documents))
    writeFileSync(path.join(cwd, file), JSON.stringify(value));
  await shell('tar -cf nginx.tar "$@"', ...Object.keys(documents), ...layers);
}
