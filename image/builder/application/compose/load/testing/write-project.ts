/** Writes small projects for the loader's tests. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { BuildError } from '../../../../../base/build-error.ts';
import { type LoadOptions, loadProject } from '../load-project.ts';

/** Contents by relative path. A text alone is the content of `compose.yaml`. */
export type ProjectFiles = string | Readonly<Record<string, string | Uint8Array>>;

/** Returns a function that writes each project into a new folder, and returns that folder. */
export function openProjects(t: Test): (files: ProjectFiles) => string {
  const root = t.testdir();
  let count = 0;
  return (files) => {
    count += 1;
    const directory = path.join(root, `app${count}`);
    for (const [name, content] of Object.entries(
      typeof files === 'string' ? { 'compose.yaml': files } : files,
    )) {
      mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
      writeFileSync(path.join(directory, name), content);
    }
    return directory;
  };
}

/** Loads `compose.yaml`, and `compose.override.yaml` if the project has one. */
export function openLoader(t: Test) {
  const write = openProjects(t);
  const load = async (files: ProjectFiles, options: Partial<LoadOptions> = {}) => {
    const directory = write(files);
    const warnings: string[] = [];
    const loaded = await loadProject({
      files: composeFilesOf(files).map((name) => path.join(directory, name)),
      name: 'app',
      profiles: [],
      variables: {},
      shell: {},
      warn: (text) => warnings.push(text),
      ...options,
    });
    return { ...loaded, warnings, web: loaded.project.services.web! };
  };
  /** Returns the message with which the project is refused. */
  const refusalOf = (files: ProjectFiles, options: Partial<LoadOptions> = {}): Promise<string> =>
    load(files, options).then(
      () => 'accepted',
      (error: unknown) => {
        if (error instanceof BuildError && error.code === 'recipe') return error.message;
        throw error;
      },
    );
  return { load, refusalOf };
}

export function composeFilesOf(files: ProjectFiles): string[] {
  const hasOverride = typeof files !== 'string' && 'compose.override.yaml' in files;
  return hasOverride ? ['compose.yaml', 'compose.override.yaml'] : ['compose.yaml'];
}

/** Returns a file with the service `web`. The first of `lines` is line 4. */
export function web(...lines: readonly string[]): string {
  return `services:\n  web:\n    image: nginx\n${lines.map((line) => `    ${line}\n`).join('')}`;
}
