/**
 * Parses YAML with positions, and within limits of time and memory. Configurations, manifests, Compose files
 * and the Kubernetes API add their own meaning of values, and their own messages. Pure.
 */
import {
  Composer,
  type CST,
  type Document,
  type ErrorCode,
  isScalar,
  Lexer,
  LineCounter,
  Parser,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { indentFlowValues } from './indent-flow.ts';

export interface YamlOptions {
  /** Options of the package `yaml`. */
  readonly dialect?: ConstructorParameters<typeof Composer>[0];
  /** A text above a limit is refused with the error of `refuse`. */
  readonly limits?:
    | {
        /** The parser needs 250 to 400 bytes for each word, mark and gap. */
        readonly tokens?: number;
        /** How many tokens one token counts as. Default: 1. */
        readonly weigh?: (token: string) => number;
        /** The parser searches the whole document for each alias. */
        readonly aliases?: number;
        readonly nesting?: number;
        /** Without this limit, a second document is a syntax error. */
        readonly documents?: number;
        readonly refuse: (limit: 'tokens' | 'aliases' | 'nesting' | 'documents', line: number) => Error;
      }
    | undefined;
  /** Accept `[…]`, `{…}` and quoted text whose further lines are not indented, as programs in Go do. */
  readonly acceptsUnindented?: boolean;
  /** Whether an unknown tag is a syntax error. The parser drops a value such as `!secret`, which is a tag. */
  readonly refusesTags?: boolean;
}

export interface YamlSyntaxError {
  readonly offset: number;
  readonly code: ErrorCode;
  readonly message: string;
}

export interface ParsedYaml {
  /** An empty text has one empty document. Repeated keys are no error: see `repeatedKeys`. */
  readonly documents: readonly Document.Parsed[];
  readonly lines: LineCounter;
  /** The first error in the text. Later ones are mostly its consequences. */
  readonly error: YamlSyntaxError | undefined;
}

export function parseYaml(text: string, options: YamlOptions = {}): ParsedYaml {
  countTokens(text, options.limits);
  const first = compose(text, options);
  if (first.error === undefined || !options.acceptsUnindented) return first;
  const indented = compose(indentFlowValues(text), options);
  return indented.error === undefined ? indented : first;
}

/** Runs before the parser, so that a refused text takes no memory. */
function countTokens(text: string, limits: YamlOptions['limits']): void {
  if (limits?.tokens === undefined) return;
  let [tokens, aliases] = [0, 0];
  for (const token of new Lexer().lex(text)) {
    tokens += limits.weigh?.(token) ?? 1;
    if (tokens > limits.tokens) throw limits.refuse('tokens', 1);
    if (/^\*\S+$/.test(token) && ++aliases > (limits.aliases ?? Infinity)) throw limits.refuse('aliases', 1);
  }
}

type Position = number | readonly [number, ...number[]] | { readonly offset: number };

function compose(text: string, { dialect, limits, refusesTags }: YamlOptions): ParsedYaml {
  const lines = new LineCounter();
  let error: YamlSyntaxError | undefined;
  const onError = (at: Position, code: ErrorCode, message: string, isWarning = false): void => {
    if (isWarning && !(refusesTags && code === 'TAG_RESOLVE_FAILED')) return;
    const offset = typeof at === 'number' ? at : 'offset' in at ? at.offset : at[0];
    if (error === undefined || offset < error.offset) error = { offset, code, message };
  };
  // The composer's check for repeated keys takes quadratic time. It also makes an `Error` for each fault,
  // which takes minutes for a file full of them. No option prevents that, so its private handler is replaced.
  const composer = new Composer({ ...dialect, uniqueKeys: false, logLevel: 'error' });
  Object.assign(composer, { onError });
  const documents: Document.Parsed[] = [];
  let count = 0;
  for (const token of tokensOf(text, lines, limits)) {
    if (token.type === 'document' && ++count > (limits?.documents ?? 1)) {
      if (limits?.documents === undefined)
        onError(token, 'MULTIPLE_DOCS', 'Source contains multiple documents');
      else if (error === undefined) throw limits.refuse('documents', lines.linePos(token.offset).line);
      break;
    }
    if (token.type === 'error') onError(token, 'UNEXPECTED_TOKEN', token.message);
    else documents.push(...composer.next(token));
  }
  documents.push(...composer.end(true, text.length));
  for (const { pos, code, message } of documents.flatMap(({ errors }) => errors)) onError(pos, code, message);
  return { documents, lines, error };
}

/** Checks the nesting while it parses, because the composer is recursive. */
function* tokensOf(text: string, lines: LineCounter, limits: YamlOptions['limits']): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (limits?.nesting !== undefined && parser.stack.length > limits.nesting + 2)
      throw limits.refuse('nesting', lines.lineStarts.length);
  }
  yield* parser.end();
}

/** Returns each key of the map that an earlier entry has too. */
export function repeatedKeys({ items }: YAMLMap): Scalar[] {
  const seen = new Set<string>();
  return items
    .map(({ key }) => key)
    .filter((key) => isScalar(key))
    .filter(({ value }) => seen.size === seen.add(String(value)).size);
}
