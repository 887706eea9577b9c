/** Runs Helm or Kustomize, and reads the objects that they print. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import {
  type ParsedManifest,
  parseManifests,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { splitDocuments } from '../../../../runtime/components/manifests/read/parse/split-documents.ts';
import { YamlFaultsError } from '../../../../runtime/config/yaml-faults.ts';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { digestOf } from '../../containers/write-image.ts';

const maxOutputBytes = 2 ** 27;
const maxErrorLines = 15;

/** Unlike `run`, an error shows neither the arguments nor the output, which can contain Secrets. */
export async function runRenderer(
  title: string,
  [program = '', ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<string> {
  try {
    const running = promisify(execFile)(program, words, { env, maxBuffer: maxOutputBytes });
    running.child.stdin?.end();
    return (await running).stdout;
  } catch (error) {
    const { code, signal, stderr = '' } = error as { code?: unknown; signal?: string; stderr?: string };
    const lines = stderr
      .replace(/(?<=:\/\/)[^\s/]+@/g, '')
      .replace(/(:\/\/[^\s?]+)\?[^\s"']*/g, '$1')
      .split('\n')
      .filter((line) => line.trim() !== '' && !line.startsWith('Use --debug'));
    const said = lines
      .slice(-maxErrorLines)
      .join('\n  ')
      .replace(/^Error: /, '');
    throw new BuildError(
      code === 'ENOENT' ? 'missing-tool' : 'recipe',
      `${title} fails: ${said || (code ?? signal)}`,
    );
  }
}

/**
 * Returns a reader that parses each document only once, because a chart is rendered several times.
 * @param place begins the places of the objects
 */
export function outputReader(place: string): (output: string) => readonly ParsedManifest[] {
  const known = new Map<string, readonly ParsedManifest[]>();
  // A file can have several documents, and its name can stand in an empty one before them.
  return (output) =>
    output.split(/^(?=---\n# Source: )/m).flatMap((file) => {
      const name = /^# Source: (.+)$/m.exec(file)?.[1] ?? 'the output';
      return splitDocuments(file).flatMap(({ text }) => {
        const parsed = known.get(text) ?? parseRendered(text, name, place);
        known.set(text, parsed);
        return parsed;
      });
    });
}

function parseRendered(text: string, name: string, place: string): readonly ParsedManifest[] {
  try {
    return parseManifests({ text, linesBefore: 0 }, { name, isRendered: true }).map(({ object }) => ({
      object: withoutHiddenVariables(object),
      placeOf: () => `${place}: ${name}`,
    }));
  } catch (error) {
    throw error instanceof YamlFaultsError
      ? new BuildError('recipe', `after rendering, ${error.message}`)
      : error;
  }
}

/** The order does not count, because the image's list is sorted. */
export function hashOfObjects(manifests: readonly ParsedManifest[]): string {
  return digestOf(
    manifests
      .map(({ object }) => JSON.stringify(object))
      .sort()
      .join('\n'),
  );
}

/**
 * Values such as `extraEnv` often repeat a variable of the chart, and the last one counts. Helm 3 installs
 * such a container, but server-side apply refuses it, and users cannot edit the template. Leaves out each
 * variable of a container that a later one replaces before anything refers to it.
 */
export function withoutHiddenVariables<T>(value: T, path: readonly string[] = []): T {
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, withoutHiddenVariables(inner, [...path, key])]),
    ) as T;
  const isEnvironment = path.at(-1) === 'env' && ['containers', 'initContainers'].includes(path.at(-2) ?? '');
  return (
    isEnvironment ? value.filter(hasEffect) : value.map((item) => withoutHiddenVariables(item, path))
  ) as T;
}

function hasEffect(variable: unknown, index: number, all: readonly unknown[]): boolean {
  const name = stringAt(variable, 'name');
  const later = all.slice(index + 1);
  const next = later.findIndex((other) => stringAt(other, 'name') === name);
  return (
    next < 0 || later.slice(0, next + 1).some((other) => stringAt(other, 'value').includes(`$(${name})`))
  );
}
