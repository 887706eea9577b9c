/**
 * Finds what would end `node FILE` at once in a finished image: a missing env file, script or import. Nothing
 * is executed, so the check has no side effects, and works for each architecture.
 */
import { posix as path } from 'node:path';
import { parseArgs } from 'node:util';
import type { ImageUse } from '../../recipe/images-schema.ts';
import { isInside } from '../../secrets/project.ts';
import { commandOf, firstCommandOfShell } from '../checks/check-command.ts';
import type { Finding } from '../checks/findings.ts';
import { nodeAt } from '../read-tree.ts';
import type { ImageContent } from '../write-image.ts';
import { findMissingImport, type MissingImport } from './follow-imports.ts';

/** With these variables and options, Node may find modules that its usual rules do not. */
export const resolverSettings =
  /NODE_PATH|(?<![\w-])-r[ "]|--(require|import|preserve-symlinks|[\w-]*loader|[\w-]*resolution)\b/;

const compileAdvice = 'compile the project first, and check that .dockerignore does not list the file';

/** @param uses the containers that run the image. If none is known, its own command is checked. */
export async function checkStart(
  image: ImageContent,
  uses: readonly ImageUse[],
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  for (const use of uses.length > 0 ? uses : [{ command: [], args: [], mounts: [] }]) {
    const fault = await findFault(image, use);
    // A pod that the recipe does not have may mount the file.
    if (fault !== null) findings.push({ text: fault.text, isFatal: uses.length > 0 || !fault.isFile });
  }
  return findings;
}

async function findFault({ root, settings }: ImageContent, use: ImageUse) {
  const given = [...(use.command.length > 0 ? use.command : (settings.Entrypoint ?? [])), ...use.args];
  const command = use.command.length + use.args.length > 0 ? given : commandOf(settings);
  const [program = '', ...args] = [firstCommandOfShell(command), command].find((one) => one.length > 0) ?? [];
  if (path.basename(program) !== 'node') return null;
  const at = (name: string) => path.resolve('/', use.workingDirectory || settings.WorkingDir || '', name);
  const isMounted = (file: string) => use.mounts.some((mount) => isInside(file, mount));
  // Kubernetes replaces `$(NAME)`.
  const isMissing = (file: string) => !file.includes('$(') && !isMounted(file) && !nodeAt(root, file);
  const { envFiles, script } = readArguments(args);
  const envFile = envFiles.map(at).find(isMissing);
  if (envFile !== undefined) {
    const text = `the command reads ${envFile}, which is not in the image: write --env-file-if-exists and give the variables to the container, or name the file under "ship" in the recipe`;
    return { text, isFile: true };
  }
  if (script === undefined) return null;
  const entry = at(script);
  if (/\.[cm]?js$/.test(entry) && isMissing(entry))
    return { text: `the command starts ${entry}, which is not in the image: ${compileAdvice}`, isFile: true };
  if (use.mayChangeResolver || resolverSettings.test([...command, ...(settings.Env ?? [])].join(' ')))
    return null;
  const missing = await findMissingImport(entry, { root, isMounted });
  return missing && { text: describe(missing), isFile: missing.file !== null };
}

/** The words after the script are the program's own. */
function readArguments(args: readonly string[]) {
  const valued = ['env-file', 'env-file-if-exists', 'require', 'import', 'loader', 'conditions', 'run'];
  const options = Object.fromEntries(valued.map((name) => [name, { type: 'string' } as const]));
  const { tokens } = parseArgs({ args, options, strict: false, tokens: true });
  const script = tokens.find((token) => token.kind === 'positional');
  const ofNode = tokens
    .filter((token) => token.kind === 'option')
    .filter(({ index }) => index < (script?.index ?? args.length));
  // The first plain word can also be the value of a short option, such as the code after -e.
  const hasScript = ofNode.every(({ rawName }) => /^--(?!eval|print|run|test)/.test(rawName));
  return {
    envFiles: ofNode.flatMap(({ name, value }) => (name === 'env-file' && value ? value : [])),
    script: hasScript ? script?.value : undefined,
  };
}

function describe({ importer, kind, name, file }: MissingImport): string {
  const start = `${importer} loads "${name}"`;
  if (file === null)
    return `${start}, but the image has no such package: add it to "dependencies" in package.json, and run "npm install"`;
  const ending =
    kind === 'import' && !path.extname(file) ? 'write the file’s whole name with its ending, or ' : '';
  return `${start}, but the image has no file ${file}: ${ending}${compileAdvice}`;
}
