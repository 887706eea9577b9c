/** Parses the tables that depmod writes for a kernel's modules, and follows their dependencies. Pure. */
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';

export interface Alias {
  /** A shell pattern for the modalias of a device. */
  readonly pattern: string;
  readonly module: string;
}

/** Describes all modules of a kernel. Files are paths below `usr/lib/modules/VERSION/`. */
export interface ModuleIndex {
  /** The files by the modules' canonical names. */
  readonly files: ReadonlyMap<string, string>;
  readonly dependencies: ReadonlyMap<string, readonly string[]>;
  readonly softDependencies: ReadonlyMap<string, readonly string[]>;
  readonly aliases: readonly Alias[];
  /** The text of modules.builtin. */
  readonly builtin: string;
}

export const indexTables = ['dep', 'softdep', 'alias', 'builtin'] as const;

/** @param read returns the text of `modules.TABLE`. */
export function parseIndex(read: (table: (typeof indexTables)[number]) => string): ModuleIndex {
  const dependencies = parseDependencies(read('dep'));
  return {
    files: new Map([...dependencies.keys()].map((file) => [moduleName(file), file])),
    dependencies,
    softDependencies: parseSoftDependencies(read('softdep')),
    aliases: parseAliases(read('alias')),
    builtin: read('builtin'),
  };
}

/** Parses modules.alias. Returns only the aliases of devices, which begin with their bus. */
export function parseAliases(text: string): readonly Alias[] {
  return [...text.matchAll(/^alias ((?!devname:)\S+:\S+) (\S+)$/gm)].map(([, pattern, module]) => ({
    pattern: pattern!,
    module: canonical(module!),
  }));
}

/**
 * Returns the files of the named modules and of all their dependencies, sorted. Modules that are built into
 * the kernel have no file.
 */
export function closure(
  dependencies: ReadonlyMap<string, readonly string[]>,
  softDependencies: ReadonlyMap<string, readonly string[]>,
  names: readonly string[],
  builtin: string,
): readonly string[] {
  const byName = new Map([...dependencies.keys()].map((file) => [moduleName(file), file] as const));
  const builtinNames = new Set(builtin.split('\n').map(moduleName));
  const wanted = new Set<string>();
  const add = (file: string): void => {
    if (wanted.has(file)) return;
    wanted.add(file);
    for (const needed of dependencies.get(file) ?? []) add(needed);
    for (const soft of softDependencies.get(moduleName(file)) ?? []) {
      const softFile = byName.get(canonical(soft));
      if (softFile) add(softFile);
    }
  };
  for (const name of names) {
    const file = byName.get(canonical(name));
    if (file) add(file);
    else if (!builtinNames.has(canonical(name))) {
      throw new BuildError(
        'packages',
        `The kernel has no module "${name}", which image/builder/root/modules.txt, image/builder/root/initrd/modules.txt, an addon or the recipe (kernel.modules) names.`,
      );
    }
  }
  return [...wanted].sort();
}

/** Parses modules.dep: `file: needed needed …`. The last of the needed files must be loaded first. */
export function parseDependencies(text: string): Map<string, readonly string[]> {
  const lines = text.split('\n').filter((line) => line.includes(':'));
  return new Map(
    lines.map((line) => {
      const [file = '', needed = ''] = line.split(':');
      return [
        file,
        needed
          .split(' ')
          .filter((name) => name !== '')
          .reverse(),
      ] as const;
    }),
  );
}

/**
 * Parses modules.softdep: `softdep NAME pre: A B post: C`. Returns the modules after `pre:`, which must be
 * loaded before NAME. Ignores the modules after `post:`.
 */
export function parseSoftDependencies(text: string): Map<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const [, name, rest] of text.matchAll(/^softdep (\S+) (.*)$/gm)) {
    const before = /pre: ([^:]*?)(?: post:.*)?$/.exec(rest!)?.[1] ?? '';
    const words = before.split(' ').filter((word) => word !== '');
    // A module can have several lines.
    found.set(canonical(name!), [...(found.get(canonical(name!)) ?? []), ...words]);
  }
  return found;
}

export function moduleName(file: string): string {
  return canonical(path.basename(file).replace(/\.ko(\.\w+)?$/, ''));
}

export function canonical(name: string): string {
  return name.replaceAll('-', '_');
}
