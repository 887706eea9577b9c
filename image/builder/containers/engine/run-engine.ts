/** Builds a Dockerfile with the user's Docker, Podman or Buildah, and saves the image as an archive. */
import { existsSync, statSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { cacheKey } from '../../../base/cache/cache.ts';
import { isInstalled } from '../../../base/process/is-installed.ts';
import { run } from '../../../base/process/run.ts';
import type { BuildSource } from '../../recipe/images-schema.ts';
import { chooseImage } from '../choose-image.ts';
import { type OciLayout, openLayout } from '../oci-layout.ts';
import { provideLogins } from './sudo-logins.ts';

export interface EngineJob {
  readonly name: string;
  /** Its `context` is an absolute path. */
  readonly build: BuildSource;
  readonly architecture: Architecture;
  /** The user's environment, which tells the engine its daemon, proxy and logins. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workDirectory: string;
  /** Lines that are added to the context's `.dockerignore`. */
  readonly hidden: readonly string[];
  /** Gets each line that the engine prints while it builds, without the values of arguments and secrets. */
  readonly onOutput?: ((line: string) => void) | undefined;
}

/** In the order of preference. Without Docker's format, Podman and Buildah drop HEALTHCHECK. */
const engines = [
  { program: 'docker', options: [], save: (tag: string, file: string) => ['save', '--output', file, tag] },
  {
    program: 'podman',
    options: ['--format=docker'],
    save: (tag: string, file: string) => ['save', '--output', file, tag],
  },
  {
    program: 'buildah',
    options: ['--format=docker', '--layers'],
    save: (tag: string, file: string) => ['push', tag, `docker-archive:${file}`],
  },
] as const;

const alternatives =
  'Without an engine, use "node" for a Node project, "from" to add files to a pulled image, or "archive" for an image that was built elsewhere.';

/** Variables with these names would change how the engine itself runs. */
const engineVariable =
  /^(BUILDAH|BUILDKIT|BUILDX|CONTAINERS?|DOCKER|PODMAN|LD|XDG)_|_PROXY$|^(HOME|TMPDIR)$/i;
/**
 * Shorter values of `args`, such as `1`, are not hidden in the engine's output, which would be unreadable.
 */
const minSecretLength = 4;

/** Returns the path of the Dockerfile, or null for an inline one. @throws BuildError if it is missing */
export function findDockerfile({ context, dockerfile, dockerfileInline }: BuildSource): string | null {
  if (statSync(context, { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new BuildError(
      'recipe',
      `there is no folder ${context}: correct "build", which is relative to the recipe.`,
    );
  if (dockerfileInline !== undefined) return null;
  const names = dockerfile === undefined ? ['Dockerfile', 'Containerfile'] : [dockerfile];
  const file = names.map((name) => path.resolve(context, name)).find(existsSync);
  if (file !== undefined) return file;
  throw new BuildError(
    'recipe',
    `${context} has no ${names[0]}: write one, or set "build.dockerfile". A Node project needs none with "node".`,
  );
}

/** Returns a sentence if no engine is on the PATH. Starts no program. */
export function findMissingEngine(environment: EngineJob['environment']): string | null {
  if (engines.some(({ program }) => isInstalled(program, environment.PATH ?? ''))) return null;
  return `"build" needs Docker, Podman or Buildah, but none is on the PATH: install one. ${alternatives}`;
}

export interface EngineImage {
  /** The engine's digest of the image, which changes with its content. */
  readonly id: string;
  /** Saves the image in `workDirectory`. Its parts stay readable until `stack` is disposed. */
  readonly save: (stack: AsyncDisposableStack) => Promise<OciLayout>;
}

/** @throws BuildError, whose message continues a line that names the image. It has no value of `args`. */
export async function runEngine(job: EngineJob): Promise<EngineImage> {
  const first = await buildOnce(job, []);
  const save: EngineImage['save'] = async (stack) => {
    const layout = await first.save(stack);
    if (await hasPlatform(layout, job.architecture)) return layout;
    // After `FROM scratch`, Podman and Buildah reuse the layers and configuration of another platform.
    job.onOutput?.('The result is for another platform. Building again without the engine’s cache.');
    await rm(layout.path);
    return await (await buildOnce(job, ['--no-cache'])).save(stack);
  };
  return { id: first.id, save };
}

async function hasPlatform(layout: OciLayout, architecture: Architecture): Promise<boolean> {
  const other = new BuildError('recipe', 'the image is for another platform');
  return await chooseImage(layout, architecture, () => other).then(
    () => true,
    (error: unknown) => (error === other ? false : Promise.reject(error)),
  );
}

async function buildOnce(job: EngineJob, further: readonly string[]): Promise<EngineImage> {
  const { build, architecture, environment: env, workDirectory } = job;
  const { program, options, save } = await chooseEngine(env);
  const platform = `linux/${architecture.debian}`;
  const tag = tagOf(job);
  const [archive, idFile] = [path.join(workDirectory, 'built.tar'), path.join(workDirectory, 'id')];
  const { words, variables } = passArguments(build.args ?? {}, env);
  const target = build.target === undefined ? [] : [`--target=${build.target}`];
  // A builder of buildx may keep its result to itself. The tag would then still name the previous image.
  const hasBuildx =
    program === 'docker' &&
    (await run(program, ['buildx', 'version'], { env }).then(
      () => true,
      () => false,
    ));
  const usual = [
    ...(hasBuildx ? ['--load'] : []),
    `--platform=${platform}`,
    `--tag=${tag}`,
    `--iidfile=${idFile}`,
    ...(await passInputs(job)),
    ...(await provideFiles(job, program)),
    ...further,
  ];
  const logins = await provideLogins(
    job,
    build.dockerfileInline ?? (await readFile(findDockerfile(build)!, 'utf8')),
  );
  const secrets = [...Object.values(build.args ?? {}), ...(await secretsOf(build))];
  const explain = (error: unknown): never => {
    const output = hideValues(outputOf(error), secrets);
    const advice = /exec format error/i.test(output)
      ? `Its RUN steps need an emulator for ${platform}: install qemu-user-static with binfmt support.`
      : `Correct the cause above.${job.hidden.length > 0 ? ` The engine did not get ${job.hidden.join(', ')}.` : ''}`;
    // The error has no cause, because the cause has the values of `args`.
    throw new BuildError(
      'command-failed',
      `${program} could not build ${build.context} for ${platform}:\n${output}\n${advice} ${alternatives}`,
    );
  };
  await run(program, ['build', ...options, ...usual, ...target, ...words, build.context], {
    env: { ...env, ...variables, ...logins },
    onLine: (line) => job.onOutput?.(hideValues(line, secrets)),
  }).catch(explain);
  return {
    id: await readFile(idFile, 'utf8'),
    save: async (stack) => {
      await run(program, save(tag, archive), { env }).catch(explain);
      return { ...(await openLayout(archive, stack)), isOwn: true };
    },
  };
}

/** The tag stays in the engine, so that the next build finds its layers. */
function tagOf({ name, build, architecture }: Pick<EngineJob, 'name' | 'build' | 'architecture'>): string {
  return `localhost/trivet-build/${name}:${architecture.debian}-${cacheKey(build.context).slice(0, 8)}`;
}

/** Returns the options for secrets and further contexts. */
async function passInputs({ build, architecture, workDirectory }: EngineJob): Promise<readonly string[]> {
  const words = Object.entries(build.contexts ?? {}).map(([name, source]) => {
    const place =
      typeof source === 'string' ? source : `docker-image://${tagOf({ ...source, architecture })}`;
    return `--build-context=${name}=${place}`;
  });
  for (const [id, { file, content = '' }] of Object.entries(build.secrets ?? {})) {
    const source = file ?? path.join(workDirectory, `secret-${words.length}`);
    if (file === undefined) await writeFile(source, content, { mode: 0o600 });
    words.push(`--secret=id=${id},src=${source}`);
  }
  return words;
}

/** The files that can list what the engine leaves out. The first one that exists counts. */
export function ignoreFilesOf(context: string, dockerfile: string | null): readonly string[] {
  return [dockerfile ?? [], `${context}${path.sep}`]
    .flat()
    .flatMap((start) => [`${start}.containerignore`, `${start}.dockerignore`]);
}

/**
 * Returns the options that name the Dockerfile and the ignore file. Docker has no option for the latter, but
 * reads the one beside the Dockerfile. So both are copied, and the user's folder stays unchanged.
 */
async function provideFiles({ build, hidden, workDirectory }: EngineJob, program: string): Promise<string[]> {
  const dockerfile = findDockerfile(build);
  if (dockerfile !== null && hidden.length === 0) return [`--file=${dockerfile}`];
  const copy = path.join(workDirectory, 'Dockerfile');
  await writeFile(copy, build.dockerfileInline ?? (await readFile(dockerfile!)));
  if (hidden.length === 0) return [`--file=${copy}`];
  const own = ignoreFilesOf(build.context, dockerfile).find(
    (file) => existsSync(file) && (program !== 'docker' || file.endsWith('.dockerignore')),
  );
  const ignoreFile = `${copy}.dockerignore`;
  await writeFile(
    ignoreFile,
    [own === undefined ? '' : await readFile(own, 'utf8'), ...hidden, ''].join('\n'),
  );
  return [`--file=${copy}`, ...(program === 'docker' ? [] : [`--ignorefile=${ignoreFile}`])];
}

/**
 * Takes the first engine that works, because Docker's command is often installed without a running daemon.
 */
async function chooseEngine(env: NodeJS.ProcessEnv): Promise<(typeof engines)[number]> {
  const missing = findMissingEngine(env);
  if (missing !== null) throw new BuildError('missing-tool', missing);
  const failures: string[] = [];
  for (const engine of engines.filter(({ program }) => isInstalled(program, env.PATH))) {
    const failure = await run(engine.program, ['info'], { env }).then(() => null, outputOf);
    if (failure === null) return engine;
    failures.push(`"${engine.program} info" fails:\n${failure}`);
  }
  throw new BuildError(
    'command-failed',
    `"build" needs a working container engine, but ${failures.join('\n')}\nStart the engine, or get the permission to use it. ${alternatives}`,
  );
}

/** Passes values in the environment where that is safe, because all users can read a command line. */
function passArguments(args: Readonly<Record<string, string>>, env: NodeJS.ProcessEnv) {
  const isFree = (name: string): boolean => env[name] === undefined && !engineVariable.test(name);
  const all = Object.entries(args);
  return {
    words: all.map(([name, value]) => `--build-arg=${isFree(name) ? name : `${name}=${value}`}`),
    variables: Object.fromEntries(all.filter(([name]) => isFree(name))),
  };
}

/** Returns the end of a program's output. The first line of the error has the command, with its arguments. */
function outputOf(error: unknown): string {
  if (!(error instanceof BuildError)) throw error;
  return error.message.replace(/^A program of the build failed .*\n/, '');
}

function secretsOf({ secrets = {} }: BuildSource): Promise<readonly string[]> {
  return Promise.all(
    Object.values(secrets).map(({ file, content = '' }) =>
      file ? readFile(file, 'utf8').catch(() => '') : content,
    ),
  );
}

function hideValues(output: string, values: readonly string[]): string {
  return values
    .flatMap((value) => value.split('\n').map((line) => line.trim()))
    .filter((value) => value.length >= minSecretLength)
    .sort((a, b) => b.length - a.length)
    .reduce((text, value) => text.replaceAll(value, '***'), output);
}
