/**
 * CEL expressions as in Kubernetes. An expression is compiled with the types of its variables, and can
 * then be evaluated many times with different values. Each evaluation has a budget, so that no rule can keep
 * the server busy. This file is the entry point of the folder. Pure.
 */
import { type Budget, BudgetError, EvaluationError } from './budget.ts';
import { compileNode } from './compile.ts';
import type { Compiled, Compiler } from './compiler.ts';
import { addresses } from './functions/addresses.ts';
import { formats } from './functions/formats.ts';
import { listExtensions } from './functions/list-extensions.ts';
import { lists, optionals, sets } from './functions/lists.ts';
import { arithmetic, comparison, conversion } from './functions/operators.ts';
import { quantities } from './functions/quantities.ts';
import { regex } from './functions/regex.ts';
import { semver } from './functions/semver.ts';
import { strings } from './functions/strings.ts';
import { times } from './functions/times.ts';
import { urls } from './functions/urls.ts';
import { parse } from './parse.ts';
import { patchFunctions } from './patch-types.ts';
import { type Functions, type FunctionTable, readFunctions } from './signature.ts';
import { formatFault, type Node, SyntaxFault } from './syntax.ts';
import { formatType, isAssignable, type Type } from './types.ts';
import type { Value } from './values.ts';

export interface Declarations {
  readonly variables: Readonly<Record<string, Type>>;
  /** The types that the expression may return. */
  readonly results: readonly Type[];
  /** Functions in addition to those of Kubernetes, by signature. */
  readonly functions?: FunctionTable;
  /** Whether the expression can use `patch-types.ts`. */
  readonly hasPatchTypes?: boolean | undefined;
  /** Whether the expression can use `cel.bind`, as selectors of devices can. */
  readonly hasBind?: boolean;
}

export interface Rule {
  readonly type: Type;
  /** The declared variables that the expression names. */
  readonly uses: ReadonlySet<string>;
  readonly variables: readonly string[];
  readonly run: Compiled['run'];
}

export type CompileOutcome =
  | { readonly kind: 'rule'; readonly rule: Rule }
  /**
   * `message` is the text that kube-apiserver adds after `compilation failed: `. `isResult` is true if the
   * only fault is the type of the result.
   */
  | { readonly kind: 'fault'; readonly message: string; readonly isResult: boolean };

/** Kubernetes' limits for one expression, and for all expressions that share a budget. */
export const expressionCostLimit = 1_000_000;
export const requestCostLimit = 10_000_000;

const basicFunctions: Functions = readFunctions(
  arithmetic,
  comparison,
  conversion,
  strings,
  regex,
  times,
  lists,
  sets,
  optionals,
  quantities,
  urls,
  addresses,
  formats,
);
const builtInFunctions = extended(basicFunctions, { ...semver, ...listExtensions });

/** Accepts any text; errors are returned, not thrown. */
export function compileRule(
  text: string,
  { variables, results, functions, hasPatchTypes, hasBind }: Declarations,
): CompileOutcome {
  const names = Object.entries(variables).map(([name, type], slot) => [name, { slot, type }] as const);
  const compiler: Compiler = {
    text,
    functions: withOwn(hasPatchTypes ? { ...functions, ...patchFunctions } : functions),
    errors: [],
    compile: (scope, node) => compileNode(compiler, scope, node),
  };
  try {
    const scope = { names: new Map(names), depth: names.length };
    const tree = parse(text, hasPatchTypes, hasBind);
    const { type, run } = compileNode(compiler, scope, tree);
    const message = compiler.errors.join('\n');
    if (message !== '') return { kind: 'fault', message, isResult: false };
    const isWanted = results.some((wanted) => wanted.kind === 'dyn' || isResult(wanted, type));
    if (!isWanted) return { kind: 'fault', message: wrongResult(results), isResult: true };
    return {
      kind: 'rule',
      rule: { type, uses: usedIn(tree, variables), variables: Object.keys(variables), run },
    };
  } catch (error) {
    if (!(error instanceof SyntaxFault)) throw error;
    return { kind: 'fault', message: formatFault(text, error.at, error.message), isResult: false };
  }
}

/**
 * The syntax tree of an expression with the types of its nodes, for callers that analyse it without
 * evaluating. Null if the text cannot be compiled.
 */
export function checkedTree(
  text: string,
  { variables, functions }: Declarations,
): { readonly tree: Node; readonly types: ReadonlyMap<Node, Type> } | null {
  const names = Object.entries(variables).map(([name, type], slot) => [name, { slot, type }] as const);
  const types = new Map<Node, Type>();
  const compiler: Compiler = {
    text,
    functions: withOwn(functions),
    errors: [],
    compile: (scope, node) => {
      const compiled = compileNode(compiler, scope, node);
      types.set(node, compiled.type);
      return compiled;
    },
  };
  try {
    const tree = parse(text);
    compiler.compile({ names: new Map(names), depth: names.length }, tree);
    return compiler.errors.length > 0 ? null : { tree, types };
  } catch (error) {
    if (error instanceof SyntaxFault) return null;
    throw error;
  }
}

function withOwn(functions: FunctionTable | undefined): Functions {
  return functions === undefined ? builtInFunctions : extended(builtInFunctions, functions);
}

function extended(ownFunctions: Functions, functions: FunctionTable): Functions {
  const added = readFunctions(functions);
  const names = new Set([...ownFunctions.keys(), ...added.keys()]);
  return new Map(
    [...names].map((name) => [name, [...(ownFunctions.get(name) ?? []), ...(added.get(name) ?? [])]]),
  );
}

function isResult(wanted: Type, given: Type): boolean {
  return given.kind === 'dyn' || (given.kind === wanted.kind && isAssignable(wanted, given, new Map()));
}

function wrongResult(results: readonly Type[]): string {
  const [only] = results;
  if (results.length === 1 && only !== undefined) return `must evaluate to ${formatType(only)}`;
  // In this message, kube-apiserver calls the null type `null_type`.
  const names = results.map((type) => (type.kind === 'null' ? 'null_type' : formatType(type)));
  return `must evaluate to one of [${names.join(' ')}]`;
}

function usedIn(tree: Node, variables: Declarations['variables']): ReadonlySet<string> {
  const names = new Set<string>();
  const visit = (part: unknown): void => {
    if (typeof part !== 'object' || part === null) return;
    const node = part as Partial<Node>;
    if (node.op === 'literal') return;
    if (node.op === 'name' && node.name !== undefined) names.add(node.name);
    for (const below of Object.values(part)) visit(below);
  };
  visit(tree);
  return new Set(Object.keys(variables).filter((name) => names.has(name)));
}

export type Outcome =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'error'; readonly message: string }
  /**
   * @property all true if the budget that several expressions share is spent; false if only this expression
   *   has exceeded `expressionCostLimit`
   */
  | { readonly kind: 'exhausted'; readonly all: boolean };

/**
 * @param bindings the values by variable name. An expression fails if it reads a variable without a value.
 * @param budget shared by several expressions
 */
export function evaluate(
  { run, variables }: Rule,
  bindings: Readonly<Record<string, Value | undefined>>,
  budget: Budget,
): Outcome {
  const all = budget.left <= expressionCostLimit;
  const own: Budget = { left: Math.min(budget.left, expressionCostLimit) };
  const before = own.left;
  try {
    const slots = variables.map((name) => (Object.hasOwn(bindings, name) ? bindings[name] : undefined));
    return { kind: 'value', value: run({ slots, budget: own }) };
  } catch (error) {
    if (error instanceof EvaluationError) return { kind: 'error', message: error.message };
    if (error instanceof BudgetError) return { kind: 'exhausted', all };
    throw error;
  } finally {
    budget.left -= before - Math.max(own.left, 0);
  }
}
