/**
 * Parses YAML to JSON values, and finds duplicate keys. The last value of a key wins. Field validation
 * warns of duplicates or refuses them. (sigs.k8s.io/yaml) Pure.
 */
import { isCollection, visit } from 'yaml';
import { parseYaml, repeatedKeys } from '../../../base/yaml/parse-yaml.ts';
import { JsonBudget } from '../../api/objects/json-budget.ts';
import { ApiError } from '../../api/status.ts';

export interface YamlText {
  readonly value: unknown;
  /** The kube-apiserver's message about duplicate keys; '' if there are none. */
  readonly repeated: string;
}

/** A text with more tokens or aliases is refused. A line has up to 8 tokens. */
const max = { tokens: 120_000, aliases: 500 };

/**
 * @throws ApiError (413)
 * @throws Error if the text is not valid YAML; the first line of its message gives the reason
 */
export function readYaml(text: string): YamlText {
  const refuse = (limit: string) => tooLarge(`${limit === 'tokens' ? max.tokens : max.aliases} ${limit}`);
  const { documents, lines, error } = parseYaml(text, { limits: { ...max, weigh, refuse } });
  if (error !== undefined) {
    const { line, col } = lines.linePos(error.offset);
    throw new Error(`${error.message} at line ${line}, column ${col}`);
  }
  const repeated: { readonly line: number; readonly name: string }[] = [];
  visit(documents[0]!, {
    Map: (_, map) => {
      if (map.items.some(({ key }) => isCollection(key)))
        throw new Error('a key must not be a list or a map');
      for (const { range, value } of repeatedKeys(map))
        repeated.push({ line: lines.linePos(range?.[0] ?? 0).line, name: String(value) });
    },
  });
  const value = documents[0]!.toJS({ maxAliasCount: 100 });
  if (!new JsonBudget().spend(value)) throw tooLarge('3 MiB after its aliases are replaced');
  const sentences = repeated
    .toSorted((a, b) => a.line - b.line)
    .map(({ line, name }) => `\n  line ${line}: key ${JSON.stringify(name)} already set in map`);
  return { value, repeated: repeated.length === 0 ? '' : `yaml: unmarshal errors:${sentences.join('')}` };
}

/** The parser handles a text line by line, and one in double quotes character by character. */
function weigh(token: string): number {
  if (token.startsWith('"')) return 1 + token.length / 16;
  return token.length < 3 ? 1 : token.split('\n', max.tokens).length;
}

function tooLarge(limit: string): ApiError {
  return new ApiError(
    'RequestEntityTooLarge',
    `the YAML has more than ${limit}: send it as JSON, as kubectl does`,
  );
}
