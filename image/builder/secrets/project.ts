/** Knows which files belong to the user's project, and which further ones the field `ship` allows. */
import { existsSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';

export function isInside(inner: string, outer: string): boolean {
  const relative = path.relative(outer, inner);
  return relative.split(path.sep)[0] !== '..' && !path.isAbsolute(relative);
}

/**
 * Returns the Git repository that has the folder, or else the folder. A repository of dotfiles is no project.
 */
export function repositoryOf(folder: string): string {
  const start = realPathOf(folder);
  for (let at = start; at !== path.dirname(at) && at !== homedir(); at = path.dirname(at))
    if (existsSync(path.join(at, '.git'))) return at;
  return start;
}

/** A missing file is reported by the code that reads it. */
function realPathOf(file: string): string {
  return existsSync(file) ? realpathSync(file) : path.resolve(file);
}

export class Project {
  /** The absolute paths in `ship`. */
  readonly named: readonly string[];
  readonly #directory: string;
  readonly #roots: readonly string[];

  /**
   * @param directory the folder of the recipe, to which `ship` is relative
   * @param others further folders that the recipe names, such as that of a Compose file
   */
  constructor(directory: string, ship: readonly string[] = [], others: readonly string[] = []) {
    this.#directory = directory;
    this.named = ship.map((one) => path.resolve(directory, one));
    this.#roots = [directory, ...others].map(repositoryOf);
  }

  /** Whether `ship` names the file, or a folder above it. */
  allows(file: string): boolean {
    return this.named.some((one) => isInside(file, one) || isInside(realPathOf(file), realPathOf(one)));
  }

  /** Returns a sentence if the file lies outside of the project, also if only a link leads there. */
  findOutside(file: string): string | null {
    const real = realPathOf(file);
    if (!existsSync(real) || this.allows(file) || this.#roots.some((root) => isInside(real, root)))
      return null;
    const what = real === file ? file : `${file} leads to ${real}, which`;
    return `${what} is outside of the project ${this.#roots.at(-1)}. Copy it into the project, or allow it with ${this.#lineFor([file])}`;
  }

  /** Returns a sentence if some of these files, which have private keys, are not allowed. */
  findKeys(files: readonly string[], howToExclude: string): string | null {
    const others = files.filter((file) => !this.allows(file));
    if (others.length === 0) return null;
    const what = others.length === 1 ? 'has a private key' : 'have private keys';
    return `${others.join(', ')} ${what}, which every machine would get. ${howToExclude}, or allow this with ${this.#lineFor(others)}`;
  }

  describeLeftOut(files: readonly string[]): string {
    return `these files may have passwords, and are left out: ${files.join(', ')}. If the program needs them, write ${this.#lineFor(files)}`;
  }

  describeLeftOutPackages(folders: readonly string[]): string {
    return `these packages were installed for this computer, and are left out: ${folders.join(', ')}. If the program needs them, make their project a workspace, or write ${this.#lineFor(folders)}. Otherwise list them in ".dockerignore"`;
  }

  /** The line of a recipe that allows these files, for messages. */
  #lineFor(files: readonly string[]): string {
    return `"ship: [${files.map((file) => path.relative(this.#directory, file)).join(', ')}]"`;
  }
}
