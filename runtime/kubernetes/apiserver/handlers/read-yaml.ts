/**
 * Parses YAML to JSON values, and finds duplicate keys. The last value of a key wins. Field validation
 * warns of duplicates or refuses them. (sigs.k8s.io/yaml) Pure.
 */
import {
  Composer,
  type Document,
  isCollection,
  isScalar,
  Lexer,
  LineCounter,
  Parser,
  visit,
  type YAMLMap,
} from 'yaml';
import { JsonBudget } from '../../api/objects/json-budget.ts';
import { ApiError } from '../../api/status.ts';

export interface YamlText {
  readonly value: unknown;
  /** The kube-apiserver's message about duplicate keys; '' if there are none. */
  readonly repeated: string;
}

/**
 * A text with more tokens or aliases is refused. The parser needs about 400 bytes for a token, and searches
 * the document for each alias. A line has up to 8 tokens.
 */
const limits = { tokens: 120_000, aliases: 500 };

/**
 * @throws ApiError (413)
 * @throws Error if the text is not valid YAML; the first line of its message gives the reason
 */
export function readYaml(text: string): YamlText {
  checkTokens(text);
  const lines = new LineCounter();
  const document = parseUntilFault(text, lines);
  const found: Repeated[] = [];
  visit(document, { Map: (_, map) => void found.push(...repeatedIn(map, lines)) });
  const value = document.toJS({ maxAliasCount: 100 });
  if (!new JsonBudget().spend(value)) throw tooLarge('3 MiB after its aliases are replaced');
  return { value, repeated: sentenceOf(found) };
}

function checkTokens(text: string): void {
  let [tokens, aliases] = [0, 0];
  for (const token of new Lexer().lex(text)) {
    // The parser handles a text line by line, and one in double quotes character by character.
    tokens += token.startsWith('"')
      ? 1 + token.length / 16
      : token.length < 3
        ? 1
        : token.split('\n', limits.tokens).length;
    if (token.startsWith('*')) aliases += 1;
    if (tokens > limits.tokens) throw tooLarge(`${limits.tokens} tokens`);
    if (aliases > limits.aliases) throw tooLarge(`${limits.aliases} aliases`);
  }
}

/** Unlike `parseDocument`, stops at the first error: collecting 100,000 of them takes seconds. */
function parseUntilFault(text: string, lines: LineCounter): Document {
  let first: Error | undefined;
  const onError = (
    source: number | number[] | { offset: number },
    _code: string,
    message: string,
    isWarning = false,
  ): void => {
    if (isWarning) return;
    const { line, col } = lines.linePos(
      typeof source === 'number' ? source : 'offset' in source ? source.offset : source[0]!,
    );
    first ??= new Error(`${message} at line ${line}, column ${col}`);
    throw first;
  };
  const composer = new Composer({ uniqueKeys: false, logLevel: 'error' });
  Object.assign(composer, { onError });
  const tokens = [...new Parser(lines.addNewLine).parse(text)];
  const second = tokens.filter(({ type }) => type === 'document')[1];
  for (const token of tokens) if (token.type === 'error') onError(token, '', token.message);
  if (second !== undefined) onError(second, '', 'Source contains multiple documents');
  const [document] = composer.compose(tokens, true, text.length);
  if (document!.errors.length > 0) throw document!.errors[0];
  return document!;
}

function tooLarge(limit: string): ApiError {
  return new ApiError(
    'RequestEntityTooLarge',
    `the YAML has more than ${limit}: send it as JSON, as kubectl does`,
  );
}

interface Repeated {
  readonly line: number;
  readonly name: string;
}

function sentenceOf(found: readonly Repeated[]): string {
  if (found.length === 0) return '';
  const ordered = found.toSorted((a, b) => a.line - b.line);
  const all = ordered.map(({ line, name }) => `line ${line}: key ${JSON.stringify(name)} already set in map`);
  return `yaml: unmarshal errors:\n  ${all.join('\n  ')}`;
}

function repeatedIn(map: YAMLMap, lines: LineCounter): readonly Repeated[] {
  const known = new Set<string>();
  return map.items.flatMap(({ key }) => {
    if (isCollection(key)) throw new Error('a key must not be a list or a map');
    if (!isScalar(key)) return [];
    const name = String(key.value);
    if (!known.has(name)) {
      known.add(name);
      return [];
    }
    const { line } = lines.linePos(key.range?.[0] ?? 0);
    return [{ line, name }];
  });
}
