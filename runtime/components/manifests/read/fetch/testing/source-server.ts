/**
 * A web server for tests. It serves the files of a directory, and serves the repositories in that directory
 * with the real Git.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import http, { type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { Test } from 'tap';

/** Contents by path. Null deletes a file. */
export type Files = Readonly<Record<string, string | Uint8Array | null>>;

export interface SigningKey {
  readonly file: string;
  /** The line for `signers`. */
  readonly line: string;
}

/** The settings of this machine's user must not change what Git does. */
const environment = { PATH: process.env.PATH, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' };

export function mapOf(name: string, value = '1'): string {
  return `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  value: "${value}"\n`;
}

/** Returns the server's origin. */
export async function listen(t: Test, server: http.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export async function openSourceServer(t: Test) {
  const root = mkdtempSync(path.join(tmpdir(), 'trivet-sources-'));
  t.teardown(() => rmSync(root, { recursive: true, force: true }));
  const state = {
    /** If set, the server demands this `USER:PASSWORD`. */
    login: null as string | null,
    /** If set, this listener answers instead of the server. */
    instead: null as RequestListener | null,
    /** The method and path of each request. */
    requests: [] as string[],
  };
  const serve: RequestListener = (request, response) => {
    const url = new URL(request.url ?? '', 'http://server');
    state.requests.push(`${request.method} ${url.pathname}`);
    if (state.login !== null && request.headers.authorization !== `Basic ${btoa(state.login)}`)
      return void response.writeHead(401).end();
    if (url.pathname.includes('.git/')) return void serveGit(root, url, request, response);
    readFile(path.join(root, url.pathname)).then(
      (bytes) => response.end(bytes),
      () => response.writeHead(404).end(),
    );
  };
  const origin = await listen(
    t,
    http.createServer((request, response) => (state.instead ?? serve)(request, response)),
  );
  return {
    root,
    origin,
    state,
    serve,
    makeKey: (name: string, type = 'ed25519'): SigningKey => {
      const file = path.join(root, `${name}.key`);
      run(
        root,
        'ssh-keygen',
        '-q',
        '-N',
        '',
        '-t',
        type,
        '-f',
        file,
        ...(type === 'rsa' ? ['-b', '2048'] : []),
      );
      return { file, line: readFileSync(`${file}.pub`, 'utf8').trim() };
    },
    /** Makes `NAME.tar.gz`, and its signature if there is a key. Returns its URL and hash. */
    publish: (name: string, files: Files, key?: SigningKey, namespace = 'trivet-manifests') => {
      const [folder, file] = [mkdtempSync(path.join(root, 'files-')), `${name}.tar.gz`];
      writeFiles(folder, files);
      run(root, 'tar', '-czf', file, '-C', folder, '.');
      rmSync(path.join(root, `${file}.sig`), { force: true });
      if (key !== undefined) run(root, 'ssh-keygen', '-Y', 'sign', '-n', namespace, '-f', key.file, file);
      return { archive: `${origin}/${file}`, sha256: run(root, 'sha256sum', file).slice(0, 64) };
    },
    makeRepository: (name: string) => makeRepository(path.join(root, `${name}.git`), `${origin}/${name}.git`),
  };
}

function makeRepository(directory: string, url: string) {
  mkdirSync(directory);
  const identity = ['user.name=Ada', 'user.email=ada@example.net', 'gpg.format=ssh'].flatMap((one) => [
    '-c',
    one,
  ]);
  const git = (...words: string[]): string => run(directory, 'git', ...identity, ...words);
  git('init', '--quiet', '--template=', '--initial-branch=main');
  return {
    url,
    directory,
    git,
    /** Returns the id of the new commit. */
    commit: (files: Files, key?: SigningKey): string => {
      writeFiles(directory, files);
      git('add', '--all');
      git('commit', '--allow-empty', '--message=Grüße', ...(key === undefined ? [] : [`-S${key.file}`]));
      return git('rev-parse', 'HEAD');
    },
  };
}

export function run(cwd: string, program: string, ...words: string[]): string {
  return execFileSync(program, words, { cwd, env: environment, encoding: 'utf8', stdio: 'pipe' }).trim();
}

function writeFiles(directory: string, files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    const file = path.join(directory, name);
    mkdirSync(path.dirname(file), { recursive: true });
    if (content === null) rmSync(file);
    else writeFileSync(file, content);
  }
}

/** Runs `git http-backend` as a CGI program. */
async function serveGit(root: string, url: URL, request: IncomingMessage, response: ServerResponse) {
  const env = {
    ...environment,
    GIT_PROJECT_ROOT: root,
    GIT_HTTP_EXPORT_ALL: '1',
    PATH_INFO: url.pathname,
    QUERY_STRING: url.search.slice(1),
    REQUEST_METHOD: request.method,
    CONTENT_TYPE: request.headers['content-type'],
  };
  const child = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] });
  request.pipe(child.stdin.on('error', () => {}));
  const output = await buffer(child.stdout);
  const end = output.indexOf('\r\n\r\n');
  const status = /^Status: (\d+)/m.exec(output.toString('latin1', 0, end))?.[1] ?? 200;
  response.writeHead(Number(status)).end(output.subarray(end + 4));
}
