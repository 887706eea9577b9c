/** The parameters of operations. They are made from the types of options, such as ListOptions. */
import { hash } from 'node:crypto';
import type { Definitions } from './definitions.ts';
import type { Parameter } from './document.ts';

/** Collects the parameters, so that the document has each only once. */
export class SharedParameters {
  readonly byKey: Record<string, Parameter> = {};
  readonly #definitions: Definitions;

  constructor(definitions: Definitions) {
    this.#definitions = definitions;
  }

  /** Returns the fields of a type that can be given in a query. */
  ofOptions(name: string): readonly Parameter[] {
    const fields = Object.entries(this.#definitions[name]?.properties ?? {});
    return fields.flatMap(([field, { description = '', items, type: own }]) => {
      const type = items?.type ?? own;
      if (type === undefined || field === 'kind' || field === 'apiVersion') return [];
      return [{ description, in: 'query', name: field, type, uniqueItems: true }];
    });
  }

  /** Returns references, the body first and the others by name. */
  share(parameters: readonly Parameter[]): readonly Parameter[] {
    const order = (one: Parameter): string => (one.in === 'body' ? '' : `${one.name} ${one.in}`);
    return parameters
      .toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
      .map((one) => {
        // kubectl looks for the last two in the operation itself.
        if (one.in === 'body' || one.name === 'dryRun' || one.name === 'fieldValidation') return one;
        const key = `${one.name}-${hash('sha256', JSON.stringify(one)).slice(0, 8)}`;
        this.byKey[key] = one;
        return { $ref: `#/parameters/${key}` };
      });
  }
}

export const pretty: Parameter = {
  description: "With 'true', the answer is indented.",
  in: 'query',
  name: 'pretty',
  type: 'string',
  uniqueItems: true,
};

/** Returns a parameter for each `{NAME}` in the path. */
export function parametersIn(path: string, kind: string): readonly Parameter[] {
  const descriptions: Readonly<Record<string, string>> = {
    name: `name of the ${kind}`,
    namespace: 'namespace of the objects',
    path: 'path at the target',
  };
  return [...path.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => ({
    description: descriptions[name] ?? '',
    in: 'path',
    name,
    required: true,
    type: 'string',
    uniqueItems: true,
  }));
}
