/** Checks that the things which pages and messages name exist. Each function returns a sentence per fault. */
import * as z from 'zod';
import { configSchema } from '../../../runtime/config/schema.ts';
import { listAt, objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { recipeFields } from '../../builder/recipe/schema.ts';
import { checkLinks, type Page } from '../links.ts';
import type { SourceFile } from '../sources.ts';
import type { Code } from './read-code.ts';

/** A domain and two sysctls, which only look like fields. */
const notFields = ['cluster.local', 'kernel.threads-max', 'kernel.pid_max'];

/** The index of the manual lists its pages, and ARCHITECTURE.md lists the decisions. */
export function checkIndex(pages: readonly Page[]): string[] {
  return pages.flatMap(({ path }) => {
    if (!path.startsWith('docs/') || path === 'docs/README.md') return [];
    const [index, link] = path.startsWith('docs/decisions/')
      ? ['ARCHITECTURE.md', path]
      : ['docs/README.md', path.slice('docs/'.length)];
    const isListed = pages.some((page) => page.path === index && page.text.includes(`](${link})`));
    return isListed ? [] : [`${index} does not list ${path}`];
  });
}

/** Checks each `docs/PAGE.md`, with its anchor, in messages, comments and recipes. */
export function checkNamedPages(sources: readonly SourceFile[], pages: readonly Page[]): string[] {
  const mentions = sources.map(({ path, text }) => {
    const top = '../'.repeat(path.split('/').length - 1);
    const named = text.match(/(?<!\w\/)\bdocs\/[a-z\d/-]+\.md(#[\w-]+)?/g) ?? [];
    return { path, text: named.map((page) => `[](${top}${page})`).join('\n') };
  });
  return checkLinks(mentions, (file) => pages.some((page) => page.path === file), pages);
}

export function checkScripts(code: readonly Code[], scripts: readonly string[]): string[] {
  return findMissing(code, /(?<=\bnpm run (?:-\S+ )*)[a-z][\w:-]*/g, (name) => scripts.includes(name));
}

/** Checks paths in the repository. For a pattern such as `kinds/GROUP/`, it checks the part before. */
export function checkPaths(code: readonly Code[], exists: (file: string) => boolean): string[] {
  return findMissing(
    code,
    /(?<=^|\s)(image|runtime|qemu-tests|recipes)\/([a-z\d-]+\/)*([\w.-]+\.[a-z]+\b)?/g,
    exists,
  );
}

/** Checks inline names such as `cluster.expect`, whose first word is a section of recipes or settings. */
export function checkFields(code: readonly Code[]): string[] {
  const schemas = [recipeFields, configSchema].map((schema) =>
    z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }),
  );
  const isKnown = (steps: readonly string[]): boolean => schemas.some((one) => hasField(one, steps));
  const spans = code.filter(({ language }) => language === null);
  return findMissing(spans, /^\w+(\.[\w-]+)+(?=$|: )/g, (name) => {
    const isFile = /\.(json|yaml|csv|ts|sh|md|key|pub)$/.test(name);
    return isFile || notFields.includes(name) || !isKnown(name.split('.', 1)) || isKnown(name.split('.'));
  });
}

function hasField(schema: unknown, steps: readonly string[]): boolean {
  const [first, ...rest] = steps;
  if (schema === undefined || first === undefined) return schema !== undefined;
  return (
    hasField(objectAt(schema, 'properties')[first], rest) ||
    [objectAt(schema).items, ...listAt(schema, 'anyOf')].some((one) => hasField(one, steps))
  );
}

function findMissing(code: readonly Code[], pattern: RegExp, exists: (name: string) => boolean): string[] {
  return code.flatMap(({ location, text }) =>
    (text.match(pattern) ?? [])
      .filter((name) => !exists(name))
      .map((name) => `${location}: there is no ${name}`),
  );
}
