/** Gives an engine that runs under sudo the registry logins of the user who ran sudo. */
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isReference, parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../../../base/build-error.ts';
import { sudoUser } from '../../../base/process/sudo-user.ts';
import type { BuildSource } from '../../recipe/images-schema.ts';
import { findLogin, savedFormOf } from '../../registry/logins.ts';

interface LoginJob {
  readonly build: BuildSource;
  readonly environment: NodeJS.ProcessEnv;
  readonly workDirectory: string;
  readonly onOutput?: ((line: string) => void) | undefined;
}

/**
 * Returns further variables for the engine. All three engines read the logins in `DOCKER_CONFIG`. The user's
 * own folder does not serve, because root would write into it, and cannot open the user's keyring.
 * @param steps the text of the Dockerfile
 */
export async function provideLogins(job: LoginJob, steps: string): Promise<Record<string, string>> {
  const { environment, workDirectory } = job;
  if (sudoUser(environment) === null) return {};
  const auths: Record<string, object> = {};
  for (const image of imagesOf(job.build, steps).map(parseReference)) {
    // A public base needs no login, so a credential helper that fails must not stop the build.
    const login = await findLogin(image, environment).catch((error: unknown) => {
      if (!(error instanceof BuildError)) throw error;
      job.onOutput?.(`No login for ${image.host}: ${error.message}`);
      return null;
    });
    if (login !== null) Object.assign(auths, savedFormOf(image, login));
  }
  if (Object.keys(auths).length === 0) return {};
  const own = environment.DOCKER_CONFIG || path.join(environment.HOME ?? '', '.docker');
  const copy = path.join(workDirectory, 'docker');
  await rm(copy, { recursive: true, force: true });
  await mkdir(copy, { mode: 0o700 });
  // The engine keeps its contexts, builders, plugins and proxies.
  for (const name of await readdir(own).catch(() => []))
    if (name !== 'config.json') await symlink(path.resolve(own, name), path.join(copy, name));
  const settings = await readFile(path.join(own, 'config.json'), 'utf8')
    .then(JSON.parse)
    .catch(() => ({}));
  // A helper would take precedence over `auths`.
  const { credsStore: _store, credHelpers: _helpers, ...rest } = settings;
  await writeFile(
    path.join(copy, 'config.json'),
    JSON.stringify({ ...rest, auths: { ...rest.auths, ...auths } }),
  );
  return { DOCKER_CONFIG: copy };
}

/** Returns the images that the engine may pull. The names of stages count as images of Docker Hub. */
function imagesOf({ args = {}, contexts = {} }: BuildSource, steps: string): readonly string[] {
  const defaults = [...steps.matchAll(/^\s*ARG\s+(\w+)=["']?([^\s"']*)/gim)].map(([, name, value]) => [
    name,
    value,
  ]);
  const values: Readonly<Record<string, string>> = { ...Object.fromEntries(defaults), ...args };
  const expanded = steps.replace(
    /\$\{(\w+)(?::?-([^}]*))?\}|\$(\w+)/g,
    (_, inner, fallback = 'x', bare) => values[inner ?? bare] || fallback,
  );
  const named = [...expanded.matchAll(/(?:^\s*FROM\s+(?:--\S+\s+)*|\bfrom=|^#\s*syntax\s*=\s*)([^\s,]+)/gim)];
  const further = Object.values(contexts).flatMap(
    (one) => (typeof one === 'string' && /^docker-image:\/\/(.+)/.exec(one)?.[1]) || [],
  );
  return [...new Set([...named.map(([, name]) => name!), ...further])].filter(isReference);
}
