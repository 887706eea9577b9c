/** Runs the programs of a copy as plain processes on loopback, with the addon's own flags and files. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { openCache } from '../../../../image/base/cache/cache.ts';
import { hostArchitecture } from '../../../../image/builder/tools/tools.ts';
import { provideAddonImages } from '../../../../image/local/up/node-programs.ts';
import { addonImageName } from '../../../base/addon-images.ts';
import type { AskCopy } from '../../../components/monitoring/history/ask-copy.ts';
import { keyHeader } from '../../../components/monitoring/names.ts';
import { proxyCommand, proxyConfig, storeUser } from '../../../components/monitoring/objects/programs.ts';
import { until } from '../../../testing/until.ts';

export async function serve(t: Test, answer: http.RequestListener) {
  const server = http.createServer(answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close().closeAllConnections());
  return { server, port: (server.address() as AddressInfo).port };
}

export async function startCopy(
  t: Test,
  commands: readonly (readonly string[])[],
  files: Readonly<Record<string, string>>,
) {
  const root = path.join(await provideAddonImages(openCache()), addonImageName('monitoring'), 'rootfs');
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-monitoring-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const usual = ['9090', '8426', '8428', '8429'];
  const free = await Promise.all(usual.map(() => serve(t, () => {})));
  for (const { server } of free) server.close();
  const moved = (text: string) =>
    text
      .replace(
        /(?:127\.0\.0\.1)?:(9090|842\d)\b/g,
        (_, port) => `127.0.0.1:${free[usual.indexOf(port)]?.port}`,
      )
      .replace(/=\/(config|data|remote)\//, `=${directory}/`);
  for (const [name, text] of Object.entries({ ...files, 'proxy.json': JSON.stringify(proxyConfig) }))
    writeFileSync(path.join(directory, name), moved(text));
  const env = { KEY: 'key', BASIC: btoa(`${storeUser}:key`), COPY: 'a', USERNAME: 'site', GOMAXPROCS: '1' };
  const libraries = path.join(root, 'usr/lib', hostArchitecture.multiarch);
  for (const [program, ...flags] of [...commands, proxyCommand]) {
    const words = ['--library-path', libraries, `${root}/usr/bin/${program}`, ...flags.map(moved)];
    const child = spawn(path.join(root, hostArchitecture.loader), words, { env });
    child.stderr.on('data', (text) => /\t(fatal|panic)\t|flag/.test(text) && t.comment(String(text)));
    const ended = once(child, 'exit');
    t.teardown(() => child.kill('SIGKILL') && ended);
  }
  const url = moved('http://:9090');
  const ask: AskCopy = async (page, body = '') => {
    const answer = await fetch(url + page, { method: 'POST', body, headers: { [keyHeader]: env.KEY } });
    const text = await answer.text();
    return answer.ok ? text : Promise.reject(new Error(text));
  };
  await until('the copy is ready', () => ask('/-/ready'));
  return { url, ask };
}
