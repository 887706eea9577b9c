/** Finds the modules that a source file loads whenever it runs. The file is parsed, and never executed. */

export interface CertainImport {
  readonly kind: 'import' | 'require';
  readonly name: string;
}

/** `change`: from here on, `require` may find more than the image has, by an alias or in a written file. */
export type LoadStep = CertainImport | { readonly kind: 'change' };

/** esbuild prints each statement of the top level at the start of a line, and indents all others. */
const importLine = /^(?:import |(?:import [^"']*|export [*{][^"']*|\} )from )"([^"\\]+)"/;
const requireLine =
  /^(?:(?:(?:const|let|var) [^="']+|module\.exports|\}) = )?(?:\w+\()*require\("([^"\\]+)"\)/;
const changingLine =
  /"[^"]*(alias|module-path|tsconfig-paths|rootpath|ts-node|\/register)[^"]*"|"(esm|tsx\b.*)"|NODE_PATH|_resolveFilename|registerHooks|(module|main)\.paths|require\.extensions|(exec|spawn|write|copy|cp|link|rename)\w*Sync/;

/** Returns the steps in their order, or none for a file that cannot be judged. */
export async function loadStepsOf(source: string, isTypeScript: boolean): Promise<readonly LoadStep[]> {
  const { transform } = await import('esbuild');
  // An ES module cannot return from its top level. So a file that may skip its own imports does not parse.
  const code = await transform(`${source}\n;export {}`, {
    loader: isTypeScript ? 'ts' : 'js',
    legalComments: 'none',
    // A template could have lines that look like statements.
    supported: { 'template-literal': false },
  }).then(
    (result) => result.code,
    (error: Error) => ('errors' in error ? '' : Promise.reject(error)),
  );
  return code.split('\n').flatMap((line): readonly LoadStep[] => {
    const [imported, required] = [importLine.exec(line)?.[1], requireLine.exec(line)?.[1]];
    return [
      ...(imported === undefined ? [] : [{ kind: 'import', name: imported } as const]),
      ...(required === undefined ? [] : [{ kind: 'require', name: required } as const]),
      ...(changingLine.test(line) ? [{ kind: 'change' } as const] : []),
    ];
  });
}
