/** Finds the credentials that `docker login`, `podman login` or `helm registry login` has saved. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import * as z from 'zod';
import type { Login } from '../../../runtime/kubernetes/node/registries/authorize.ts';
import type { ImageName } from '../../../runtime/kubernetes/node/registries/endpoints.ts';
import { BuildError } from '../../base/build-error.ts';
import { asUser, type Session, sessionsOf, type User } from '../../base/process/sudo-user.ts';

const text = z.string().nullish();
const entrySchema = z.object({
  auth: text,
  username: text,
  password: text,
  identitytoken: text,
  registrytoken: text,
});
const configSchema = z.object({
  auths: z.record(z.string(), entrySchema).nullish(),
  credsStore: text,
  credHelpers: z.record(z.string(), z.string()).nullish(),
});
const helperAnswer = z.object({ Username: z.string(), Secret: z.string() });
/** The name under which Docker saves the login for Docker Hub. */
const hubServer = 'https://index.docker.io/v1/';
/** GitLab's jobs get the content of Docker's `config.json` in this variable. */
const configVariable = 'DOCKER_AUTH_CONFIG';
/** A helper may ask the user to unlock a keyring. */
const helperMilliseconds = 120_000;

/** @throws BuildError whose message quotes neither a file nor a helper's output */
export async function findLogin(image: ImageName, environment: NodeJS.ProcessEnv): Promise<Login | null> {
  for (const session of sessionsOf(environment)) {
    const login = await findInSession(image, session);
    if (login !== null) return login;
  }
  return null;
}

/** Returns the login as an entry for `auths` in Docker's `config.json`. */
export function savedFormOf(image: ImageName, login: Login): Record<string, z.infer<typeof entrySchema>> {
  const entry =
    login.kind === 'password'
      ? { auth: login.basic.replace('Basic ', '') }
      : { [login.kind === 'access' ? 'registrytoken' : 'identitytoken']: login.token };
  return { [serverOf(image)]: entry };
}

function serverOf({ host }: ImageName): string {
  return host === 'docker.io' ? hubServer : host;
}

async function findInSession(image: ImageName, session: Session): Promise<Login | null> {
  const { environment, user } = session;
  const server = serverOf(image);
  for (const file of [configVariable, ...loginFiles(environment)]) {
    const { auths, credsStore, credHelpers } =
      file === configVariable ? readVariable(environment) : readConfig(file, user);
    const helper = credHelpers?.[server] ?? credHelpers?.[image.host] ?? credsStore;
    const [saved] = Object.entries(auths ?? {})
      .filter(([key]) => `${image.host}/${image.repository}/`.startsWith(`${scopeOf(key)}/`))
      .sort(([a], [b]) => scopeOf(b).length - scopeOf(a).length)
      .flatMap(([, entry]) => loginOf(entry) ?? []);
    const login = (helper ? await askHelper(helper, server, file, session) : null) ?? saved;
    if (login !== undefined) return login;
  }
  return null;
}

function loginFiles(environment: NodeJS.ProcessEnv): readonly string[] {
  const below = (folder: string | undefined, name: string) => folder && path.join(folder, name);
  const settings = environment.XDG_CONFIG_HOME || below(environment.HOME, '.config');
  return [
    environment.REGISTRY_AUTH_FILE,
    below(environment.DOCKER_CONFIG || below(environment.HOME, '.docker'), 'config.json'),
    below(environment.XDG_RUNTIME_DIR, 'containers/auth.json'),
    below(settings, 'containers/auth.json'),
    environment.HELM_REGISTRY_CONFIG ||
      below(environment.HELM_CONFIG_HOME || below(settings, 'helm'), 'registry/config.json'),
  ].flatMap((file) => file || []);
}

function readVariable(environment: NodeJS.ProcessEnv): z.infer<typeof configSchema> {
  try {
    return configSchema.parse(JSON.parse(environment[configVariable]?.trim() || '{}'));
  } catch {
    throw new BuildError(
      'registry',
      `${configVariable} must hold the JSON of Docker’s config.json: correct or unset it.`,
    );
  }
}

function readConfig(file: string, user: User | null): z.infer<typeof configSchema> {
  try {
    return configSchema.parse(JSON.parse(asUser(user, () => readFileSync(file, 'utf8')).trim() || '{}'));
  } catch (error) {
    const { code = 'it is not in Docker’s format' } = error as NodeJS.ErrnoException;
    // With sudo, a variable can name a file of root, which the next session reads.
    if (code === 'ENOENT' || (code === 'EACCES' && user !== null)) return {};
    throw new BuildError(
      'registry',
      `the logins in ${file} cannot be read (${code}): repair the file, or delete it and log in again.`,
    );
  }
}

/** A key is a URL, of which only the host counts, or a host with an optional path. */
function scopeOf(key: string): string {
  const scope = /^https?:\/\/([^/]+)/.exec(key)?.[1] ?? key.replace(/\/$/, '');
  return scope.replace(/^(index|registry-1)\.docker\.io(?=\/|$)/, 'docker.io');
}

function loginOf(entry: z.infer<typeof entrySchema>): Login | null {
  if (entry.registrytoken) return { kind: 'access', token: entry.registrytoken };
  if (entry.identitytoken) return { kind: 'identity', token: entry.identitytoken };
  if (!entry.auth && !entry.password) return null;
  const pair = entry.auth
    ? Buffer.from(entry.auth, 'base64')
    : Buffer.from(`${entry.username ?? ''}:${entry.password}`);
  return { kind: 'password', basic: `Basic ${pair.toString('base64')}` };
}

async function askHelper(
  name: string,
  server: string,
  file: string,
  { environment: env, user }: Session,
): Promise<Login | null> {
  const program = `docker-credential-${name}`;
  try {
    const running = promisify(execFile)(program, ['get'], { env, ...user, timeout: helperMilliseconds });
    // A helper that ends without reading is judged by its exit code.
    running.child.stdin?.on('error', () => {}).end(server);
    const { Username: username, Secret: secret } = helperAnswer.parse(JSON.parse((await running).stdout));
    return loginOf(username === '<token>' ? { identitytoken: secret } : { username, password: secret });
  } catch (error) {
    const { code, stdout = '' } = error as { code?: unknown; stdout?: string };
    if (stdout.includes('credentials not found')) return null;
    const missing =
      user === null
        ? 'is not installed: install it, or take it out of that file'
        : 'is not on sudo’s PATH: use sudo env "PATH=$PATH" trivet';
    const fault =
      code === 'ENOENT' ? missing : `has failed: to see why, run "echo ${server} | ${program} get"`;
    throw new BuildError('registry', `the program ${program}, which ${file} names, ${fault}.`);
  }
}
