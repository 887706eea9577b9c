/**
 * Reads a text file that a user has written: a recipe, a configuration, a list. Its size is limited. The text
 * is in UTF-8, or in the encoding that its byte order mark names.
 */

import { createReadStream } from 'node:fs';
import { readBody } from '../../../runtime/base/http/read-body.ts';
import { decodeText } from '../../../runtime/config/decode-text.ts';
import { decodeYaml } from '../../../runtime/config/decode-yaml.ts';
import { BuildError, type BuildErrorCode } from '../../base/build-error.ts';

export interface InputOptions {
  /** The beginning of the error message, before the file's name, such as "The recipe". */
  readonly what: string;
  readonly code: BuildErrorCode;
  /** The end of the error message if the file cannot be read, such as " (it is relative to the recipe)". */
  readonly from?: string;
}

/** Longer files are refused. The limit leaves room for recipes that contain files in Base64. */
const maxInputBytes = 64 * 2 ** 20;

/** @throws BuildError that says why the file cannot be read, and in which line if possible. */
export async function readInput(file: string, { what, code, from = '' }: InputOptions): Promise<string> {
  const bytes = await readBody(createReadStream(file), maxInputBytes).catch(
    (cause: NodeJS.ErrnoException) => {
      throw new BuildError(code, `${what} ${file} cannot be read: ${reasonOf(cause)}${from}`, { cause });
    },
  );
  if (bytes === null)
    throw new BuildError(
      code,
      `${what} ${file} is longer than ${maxInputBytes / 2 ** 20} MiB: this is probably the wrong file.`,
    );
  const decoded = /\.ya?ml(\.txt)?$/i.test(file) ? decodeYaml(bytes) : decodeText(bytes);
  if (decoded.kind === 'undecodable')
    throw new BuildError(code, `${file}, line ${decoded.line}: ${decoded.problem}`);
  return decoded.text;
}

function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  if (code === 'ENOENT') return 'there is no such file';
  if (code === 'EISDIR') return 'it is a folder';
  return code === 'EACCES' ? 'you have no permission to read it' : message;
}
