/** A folder with a recipe, a cache and a home of its own. The recipe's further fields begin in line 4. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import { type ParsedRecipe, readRecipe } from '../../recipe/parse.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { type ApplicationOptions, resolveApplication } from '../resolve-application.ts';

export function openProject(t: Test) {
  const directory = t.testdir();
  const at = (name: string): string => path.join(directory, name);
  const write = (files: Readonly<Record<string, string | Buffer>>): void => {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(path.dirname(at(name)), { recursive: true });
      writeFileSync(at(name), content, { mode: name.startsWith('bin/') ? 0o755 : 0o644 });
    }
  };
  const cache = { directory: at('cache') };
  const environment = { HOME: directory, PATH: `${at('bin')}:${process.env.PATH}` };
  const resolve = async (fields: string, options: Partial<ApplicationOptions> = {}) => {
    write({
      'r.yaml': fields.startsWith('#') ? fields : `name: r\narchitecture: x86_64\ntarget: cloud\n${fields}\n`,
    });
    const warnings: string[] = [];
    const warn = (text: string): void => void warnings.push(text);
    const usual = { cache, environment, warn, offline: false, lock: null, architecture: hostArchitecture };
    const resolved = await resolveApplication(await readRecipe(at('r.yaml')), at('r.yaml'), {
      ...usual,
      ...options,
    });
    return { ...resolved, warnings };
  };
  return { directory, at, write, cache, environment, resolve };
}

export function objectsOf({ recipe }: ParsedRecipe): readonly object[] {
  const [list] = recipe.manifests;
  return typeof list === 'object' ? JSON.parse(list.content).items : [];
}
