/** Finds the files from which a recipe's application is made, and what a change of each one causes. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { BuildError } from '../../../base/build-error.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { splitWords } from '../../../builder/application/compose/load/forms/split-words.ts';
import type { LoadedProject } from '../../../builder/application/compose/load/model.ts';
import { composeRecipe } from '../../../builder/application/resolve-application.ts';
import { findDockerfile } from '../../../builder/containers/engine/run-engine.ts';
import { readIgnoreFile } from '../../../builder/containers/node/project-files.ts';
import { readRecipe } from '../../../builder/recipe/parse.ts';
import { mapPaths } from '../../../builder/recipe/relocate.ts';
import type { Rule, Source, Triggers } from './plan-changes.ts';

const patterns = z.union([z.string().transform((one) => [one]), z.array(z.string())]).default([]);
const words = z.string().transform((text) => {
  const split = splitWords(text);
  return split.kind === 'words' && !split.endsAtOperator ? split.words : ['sh', '-c', text];
});
const execSchema = z.strictObject({ command: z.union([words, z.array(z.string()).min(1)]) });
const ruleSchema = z
  .strictObject({
    path: z.string(),
    action: z.enum(['sync', 'sync+restart', 'sync+exec', 'restart', 'rebuild']),
    target: z.string().startsWith('/', 'must be an absolute path in the container').optional(),
    ignore: patterns,
    include: patterns,
    exec: execSchema.optional(),
    initial_sync: z.boolean().default(false),
  })
  .refine(({ action, target }) => !action.startsWith('sync') || target !== undefined, 'needs a "target"')
  .refine(({ action, exec }) => (action === 'sync+exec') === Boolean(exec), '"exec" belongs to "sync+exec"');
const developSchema = z.object({ watch: z.array(ruleSchema).default([]) }).nullish();

/** Builds and downloads nothing. @throws BuildError */
export async function readTriggers(file: string): Promise<Triggers> {
  const directory = path.dirname(path.resolve(file));
  const located = await readRecipe(file);
  const options = { cache: openCache(), offline: true, lock: null, environment: process.env, warn: () => {} };
  const composed = await composeRecipe(located, file, { ...options, architecture: null });
  const { loaded, files = [], mounted = [] } = composed.inputs ?? {};
  const named: string[] = [];
  const { keys: _keys, ship: _ship, compose: _compose, ...written } = located.written;
  mapPaths(written, (one) => String(named.push(path.resolve(directory, one))));
  const builds = composed.located.recipe.images.flatMap(({ build }) =>
    build ? { ...build, context: path.resolve(directory, build.context) } : [],
  );
  const folders = [...named, ...mounted, ...builds.map(({ context }) => context)];
  return {
    settings: [
      path.resolve(file),
      ...files,
      ...(loaded?.envFiles.map((one) => one.file) ?? []),
      ...builds.flatMap((build) => findDockerfile(build) ?? []),
    ],
    sources: [...new Set(folders)].map(sourceAt),
    rules: loaded ? Object.keys(loaded.project.services).flatMap((name) => rulesOf(loaded, name)) : [],
    own: ['out', located.recipe.keys ?? 'keys'].map((one) => path.resolve(directory, one)),
  };
}

function sourceAt(folder: string): Source {
  const file = path.join(folder, '.dockerignore');
  return { path: folder, ignore: existsSync(file) ? readIgnoreFile(file) : [] };
}

function rulesOf({ project, placeOf }: LoadedProject, service: string): readonly Rule[] {
  const { develop, build } = project.services[service]!;
  const at = ['services', service, 'develop'];
  const { data, error } = developSchema.safeParse(develop);
  if (error) {
    const { path: steps, message } = error.issues[0]!;
    throw new BuildError('recipe', `${placeOf([...at, ...(steps as string[])])}: ${message}.`);
  }
  return (data?.watch ?? []).map(({ action, exec, initial_sync: isInitial, ...rule }) => ({
    ...rule,
    service,
    isInitial,
    context: build ? sourceAt(build.context) : null,
    target: action.startsWith('sync') ? rule.target : undefined,
    rebuilds: action === 'rebuild',
    restarts: action.endsWith('restart'),
    command: exec?.command,
  }));
}
