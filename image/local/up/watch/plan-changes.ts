/** Decides what `trivet up --watch` does about changed files. All paths are absolute. Pure. */

import path from 'node:path';
import { type FolderFilter, filterOf } from '../../../builder/containers/node/ignore-patterns.ts';
import { isInside } from '../../../builder/secrets/project.ts';

/** A file or folder. Its patterns have the format of `.dockerignore`. */
export interface Source {
  readonly path: string;
  readonly ignore: readonly string[];
}

/** An entry of a service's `develop.watch`. */
export interface Rule extends Source {
  readonly service: string;
  readonly include: readonly string[];
  /** The context of the service's build, whose ignored files are ignored here too. */
  readonly context: Source | null;
  /** The place in the container to which changes are copied. */
  readonly target: string | undefined;
  /** Whether all files are copied at the beginning. */
  readonly isInitial: boolean;
  readonly rebuilds: boolean;
  readonly restarts: boolean;
  readonly command: readonly string[] | undefined;
}

export interface Triggers {
  /** The recipe, Compose files and Dockerfiles. Their changes are applied, whatever a rule says. */
  readonly settings: readonly string[];
  /** All other inputs. Their changes are applied, unless the path of a rule has them. */
  readonly sources: readonly Source[];
  readonly rules: readonly Rule[];
  /** Trivet's keys and output, which no rule copies. */
  readonly own: readonly string[];
}

export interface Copy {
  readonly source: string;
  readonly target: string;
}

export interface ServiceChange {
  readonly service: string;
  readonly copies: readonly Copy[];
  readonly restarts: boolean;
  readonly commands: readonly (readonly string[])[];
}

/** Repositories, and the temporary files of editors and of Python. */
const noise =
  /(^|\/)(\.git|\.idea|__pycache__)(\/|$)|(~|\.sw[a-px]|___jb_\w+___|\/4913|\/\.DS_Store)$|\/\.?#/;
const filters = new WeakMap<readonly string[], FolderFilter>();

export function planChanges(triggers: Triggers, files: readonly string[]) {
  const changed = files.filter((file) => !isExcluded(triggers, file));
  const matches = triggers.rules.flatMap((rule) =>
    changed.filter((file) => isOfRule(rule, file, 'keeps')).map((file) => ({ rule, file })),
  );
  const services = [...Map.groupBy(matches, ({ rule }) => rule.service)].map(
    ([service, own]): ServiceChange => ({
      service,
      copies: own.flatMap(({ rule, file: source }) =>
        rule.target ? { source, target: path.posix.join(rule.target, path.relative(rule.path, source)) } : [],
      ),
      restarts: own.some(({ rule }) => rule.restarts),
      commands: [...new Set(own.map(({ rule }) => rule.command))].filter((one) => one !== undefined),
    }),
  );
  const applies =
    matches.some(({ rule }) => rule.rebuilds) || changed.some((file) => isInput(triggers, file, 'keeps'));
  return { applies, services };
}

/** Whether the file, or a file below the folder, can cause a change. */
export function isWatched(triggers: Triggers, file: string): boolean {
  if (rootsOf(triggers).some((root) => isInside(root, file))) return true;
  if (isExcluded(triggers, file)) return false;
  return isInput(triggers, file, 'visits') || triggers.rules.some((rule) => isOfRule(rule, file, 'visits'));
}

export function rootsOf({ settings, sources, rules }: Triggers): readonly string[] {
  return [...new Set([...settings, ...[...sources, ...rules].map((one) => one.path)])];
}

function isExcluded({ own }: Triggers, file: string): boolean {
  return noise.test(file) || own.some((folder) => isInside(file, folder));
}

function isInput({ settings, sources, rules }: Triggers, file: string, how: keyof FolderFilter): boolean {
  if (settings.includes(file)) return true;
  if (rules.some((rule) => isInside(file, rule.path)) || /\/(node_modules|\.venv)(\/|$)/.test(file))
    return false;
  return sources.some((source) => isInside(file, source.path) && passes(source, file, how));
}

function isOfRule(rule: Rule, file: string, how: keyof FolderFilter): boolean {
  const { context, include } = rule;
  if (!isInside(file, rule.path) || !passes(rule, file, how)) return false;
  if (context !== null && isInside(file, context.path) && !passes(context, file, how)) return false;
  return how === 'visits' || include.length === 0 || !passes({ ...rule, ignore: include }, file, how);
}

function passes({ path: folder, ignore }: Source, file: string, how: keyof FolderFilter): boolean {
  if (!filters.has(ignore)) filters.set(ignore, filterOf(ignore));
  return file === folder || filters.get(ignore)![how](path.relative(folder, file));
}
