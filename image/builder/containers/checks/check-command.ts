/** Follows an image's command as the kernel would, through interpreters, `env` and the loader. */
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import type { DirectoryNode, FileNode } from '../../../base/file-tree/file-tree.ts';
import { nodeAt } from '../read-tree.ts';
import { environmentOf, searchPath } from '../run-settings.ts';
import type { ImageContent, RunSettings } from '../write-image.ts';
import { readFormat } from './program-format.ts';

export interface CommandOptions {
  /** A program for another platform is a fault. Null: accept it, and do not look for its loader. */
  readonly architecture: Architecture | null;
  /** The architecture of the base, whose loader programs need. */
  readonly made: Architecture | null;
  /** Whether an absolute path that the tree lacks is certain to be missing. The tree may lack the base. */
  readonly isComplete: (file: string) => boolean;
  /** Whether `debian` can add packages to this image. */
  readonly isDebian: boolean;
}

interface Search extends CommandOptions {
  readonly root: DirectoryNode;
  readonly directory: string;
  readonly searchPath: readonly string[];
}

/** The kernel follows this many interpreters that are scripts themselves. */
const maxInterpreters = 4;

const debianPackages: Readonly<Record<string, string>> = {
  env: 'coreutils',
  sh: 'dash',
  bash: 'bash',
  node: 'nodejs',
  npm: 'npm',
  npx: 'npm',
  perl: 'perl',
  python3: 'python3',
};

export function commandOf({ Entrypoint, Cmd }: RunSettings): readonly string[] {
  return [...(Entrypoint ?? []), ...(Cmd ?? [])];
}

/** Returns why the command cannot start, or null. An image without a command leaves it to the pod. */
export async function checkCommand(
  { root, settings }: ImageContent,
  options: CommandOptions,
): Promise<string | null> {
  const directory = settings.WorkingDir || '/';
  if ((nodeAt(root, directory)?.kind ?? 'directory') !== 'directory')
    return `the working directory ${directory} is a file: correct "workingDirectory"`;
  const directories = (environmentOf(settings).PATH ?? searchPath).split(':');
  const search = { ...options, root, directory, searchPath: directories };
  const command = commandOf(settings);
  for (const [name, ...rest] of [command, firstCommandOfShell(command)]) {
    if (name === undefined) continue;
    const fault = await checkProgram(name, `the command ${name}`, search, 0, name !== command[0]);
    if (fault !== null) return fault;
    const script = name === 'node' ? checkNodeScript(rest, search) : null;
    if (script !== null) return script;
  }
  return null;
}

/** Returns the first command of `sh -c SCRIPT`, if it has only plain words and is not built into shells. */
export function firstCommandOfShell([shell = '', option, script = '']: readonly string[]): readonly string[] {
  if (!/(^|\/)(ba|da)?sh$/.test(shell) || option !== '-c' || /\bPATH=|\|\|/.test(script)) return [];
  const simple = /^\s*(?:\w+=[\w./:,=-]*\s+)*(?:exec\s+)?((?:[\w./@+=:,-]+(?: +|$))+)/.exec(script)?.[1];
  const words = simple?.trim().split(/ +/) ?? [];
  const builtIn =
    /^(\.|:|-.*|.*=.*|alias|case|cd|command|echo|eval|exec|exit|export|false|for|if|kill|printf|pwd|read|set|source|test|trap|true|type|ulimit|umask|unset|until|wait|while)$/;
  return builtIn.test(words[0] ?? '.') ? [] : words;
}

/**
 * @param subject begins the message, such as "the command web"
 * @param isInShell a shell runs a text file without `#!` itself
 */
async function checkProgram(
  name: string,
  subject: string,
  search: Search,
  depth: number,
  isInShell = false,
): Promise<string | null> {
  const { root, directory, architecture, made } = search;
  const places = (name.includes('/') ? [''] : search.searchPath).map((one) =>
    path.posix.resolve(directory, one, name),
  );
  const files = places.filter((one) => nodeAt(root, one)?.kind === 'file');
  const file = files.find((one) => (nodeAt(root, one)!.ownership.mode & 0o111) !== 0);
  if (file === undefined) {
    if (!places.every((one) => files.includes(one) || search.isComplete(one))) return null;
    if (files.length > 0)
      return `${subject} is not executable: set mode: "0755" under "files", or run "chmod +x" on its source`;
    return `${subject} is not in the image: ${adviceFor(name, depth, search)}`;
  }
  const format = await readFormat(nodeAt(root, file) as FileNode);
  switch (format.kind) {
    case 'data':
      return isInShell
        ? null
        : `${subject} is neither a Linux program nor a script: begin a script with a line such as #!/bin/sh`;
    case 'script':
      return checkInterpreter(file, format.line, search, depth + 1);
    case 'binary': {
      const { platform, loader } = format;
      if (architecture !== null && platform !== architecture.name)
        return `${subject} is a program for ${platform}, but the recipe is for ${architecture.name}: compile it for ${architecture.name}`;
      if (loader === null || platform !== made?.name || nodeAt(root, loader) !== undefined) return null;
      const library = loader.includes('musl') ? 'musl' : 'libc6';
      const advice = search.isDebian
        ? `add ${library} to "debian"`
        : `choose a base with ${library.replace('libc6', 'glibc')}`;
      return `${subject} needs the loader ${loader}, which is not in the image: ${advice}, or link the program statically`;
    }
  }
}

async function checkInterpreter(
  script: string,
  line: string,
  search: Search,
  depth: number,
): Promise<string | null> {
  if (/^[ \t]*\S+([ \t]+\S+)?\r$/.test(line))
    return `the first line of ${script} ends with a carriage return: save the file with Unix line endings`;
  const [interpreter, ...words] = line.trim().split(/\s+/);
  if (!interpreter || depth > maxInterpreters)
    return `the #! line of ${script} leads to no program: correct it`;
  const names = [path.posix.resolve(search.directory, interpreter)];
  // Options other than -S, and variables, can change where `env` searches.
  const [program] = words[0] === '-S' ? words.slice(1) : words;
  if (interpreter.endsWith('/env') && program && !/^-|=/.test(program)) names.push(program);
  for (const name of names) {
    const fault = await checkProgram(name, `${name}, which the #! line of ${script} names,`, search, depth);
    if (fault !== null) return fault;
  }
  return null;
}

/** Looks for the file in `node FILE`. With options, it is unknown which word is the file. */
function checkNodeScript(
  [name = '-']: readonly string[],
  { root, directory, isComplete }: Search,
): string | null {
  const file = path.posix.resolve(directory, name);
  if (name.startsWith('-') || !isComplete(file)) return null;
  if (['', '.js', '.json', '.node'].some((ending) => nodeAt(root, file + ending))) return null;
  return `the command starts ${file}, which is not in the image: compile the project first, and check that .dockerignore does not list the file`;
}

function adviceFor(name: string, depth: number, { isDebian }: Search): string {
  const base = path.posix.basename(name);
  if (isDebian && Object.hasOwn(debianPackages, base)) return `add ${debianPackages[base]} to "debian"`;
  const source = isDebian ? 'add its package to "debian"' : 'choose a base that has it';
  return `correct ${depth === 0 ? '"command"' : 'the line'}, or ${source}`;
}
