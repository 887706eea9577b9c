/** Reads the files of a project, each only once. This is the loader's only access to the file system. */
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../../../../base/build-error.ts';
import { readInput } from '../../../../recipe/read-input.ts';
import type { Context } from '../context.ts';
import { maxFileCharacters } from '../limits.ts';
import { type Node, type Origin, refuse } from '../tree.ts';
import { type EnvValues, parseEnvFile } from './parse-env-file.ts';
import { parseComposeFile } from './parse-yaml.ts';

export interface FileReference {
  /** An absolute path. */
  readonly file: string;
  /** The key that names the file, if another file names it. */
  readonly origin?: Origin;
}

/** Returns the documents of a Compose file, before interpolation. */
export async function readDocuments(reference: FileReference, context: Context): Promise<Node[]> {
  const name = nameOf(reference.file, context);
  const text = await readText(reference, 'Compose file', context);
  // A file counts each time that it is parsed, so that repeated includes cannot multiply the work.
  context.count('files', 1, reference.origin ?? { file: name });
  context.count('input', text.length, reference.origin ?? { file: name });
  const documents = parseComposeFile(text, name, context.count);
  const other = documents.find(({ kind }) => kind !== 'map');
  if (other !== undefined) throw refuse(other.origin, 'this is no Compose file: begin it with "services:"');
  return documents;
}

/** Returns the variables of several env files. Later files win. */
export async function readEnvFiles(
  references: readonly (FileReference & { readonly isRaw?: boolean })[],
  context: Context,
): Promise<EnvValues> {
  const values: EnvValues = new Map();
  for (const reference of references) {
    const name = nameOf(reference.file, context);
    const isNew = !context.texts.has(reference.file);
    const text = await readText(reference, 'env file', context);
    if (isNew) context.count('files', 1, reference.origin ?? { file: name });
    if (isNew) context.count('input', text.length, reference.origin ?? { file: name });
    parseEnvFile({ text, name, isRaw: reference.isRaw ?? false }, values, context);
  }
  return values;
}

/** Returns the `.env` of a folder, if it has one. A Python environment with that name is ignored. */
export async function findDotEnv(directory: string): Promise<FileReference[]> {
  const file = path.join(directory, '.env');
  return (await isPresent(file)) ? [{ file }] : [];
}

/** Whether the path exists and is no folder. An unreadable path counts, so that reading reports why. */
export function isPresent(file: string): Promise<boolean> {
  return stat(file).then(
    (status) => !status.isDirectory(),
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT' && code !== 'ENOTDIR',
  );
}

function nameOf(file: string, { root }: Context): string {
  return path.relative(root, file);
}

async function readText({ file, origin }: FileReference, kind: string, context: Context): Promise<string> {
  const known = context.texts.get(file);
  if (known !== undefined) return known;
  const what = `${origin === undefined ? 'The' : 'the'} ${kind}`;
  const text = await readInput(file, { what, code: 'recipe' }).catch((error: unknown) => {
    if (origin === undefined || !(error instanceof BuildError)) throw error;
    if (error.cause === undefined && !origin.hasVariables) throw refuse(origin, error.message);
    const problem = origin.hasVariables ? `${what} named by the variable cannot be read` : error.message;
    const optional = origin.key?.includes('.env_file') ? ', or mark it with "required: false"' : '';
    throw refuse(origin, `${problem}; create the file or correct the path${optional}`);
  });
  if (text.length > maxFileCharacters)
    throw refuse(
      { file: nameOf(file, context) },
      `this has more than ${maxFileCharacters} characters: split it`,
    );
  context.texts.set(file, text);
  return text;
}
