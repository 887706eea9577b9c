/**
 * Replaces `$NAME` and `${NAME…}` by the values of variables (Compose specification, "Interpolation"). Keys
 * are never interpolated, and a variable's value is never interpolated again. Pure.
 */
import type { Context } from '../context.ts';
import { maxValueCharacters, maxVariableNesting } from '../limits.ts';
import { mapValues, type Node, type Origin, refuse, shorten } from '../tree.ts';

export interface InterpolationContext extends Pick<Context, 'lookUp' | 'count' | 'warn'> {
  /** Whether the text is from an env file. Then messages show no part of it, because it may be a password. */
  readonly isConfidential?: boolean;
}

const setIt = 'set it in .env or in the variables of the recipe';
const malformed = `a \${…} is incomplete or malformed: write \${NAME} or \${NAME:-default}, or $$ for a dollar sign`;

export function interpolateTree(node: Node, context: InterpolationContext): Node {
  if (node.kind === 'map') return mapValues(node, (value) => interpolateTree(value, context));
  if (node.kind === 'list')
    return { ...node, items: node.items.map((item) => interpolateTree(item, context)) };
  if (typeof node.value !== 'string' || !node.value.includes('$')) return node;
  const values: (string | undefined)[] = [];
  const lookUp = (name: string): string | undefined => {
    values.push(context.lookUp(name));
    return values.at(-1);
  };
  const value = interpolate(node.value, node.origin, { ...context, lookUp });
  const origin = {
    ...node.origin,
    hasVariables: true,
    ...(values.some(Boolean) && { template: node.value }),
  };
  return { ...node, value, origin };
}

export function interpolate(text: string, origin: Origin, context: InterpolationContext, depth = 0): string {
  if (depth > maxVariableNesting)
    throw refuse(
      origin,
      `variables are nested more than ${maxVariableNesting} levels deep: use fewer defaults`,
    );
  const reference = /\$(?:\$|([A-Za-z_]\w*)|\{(?:([A-Za-z_]\w*)(\}|:?[-+?]))?)/g;
  let [result, position] = ['', 0];
  for (let match = reference.exec(text); match !== null; match = reference.exec(text)) {
    const [whole, bare, name = bare, operator = '}'] = match;
    result += text.slice(position, match.index);
    position = reference.lastIndex;
    if (whole === '$$') result += '$';
    else if (name === undefined) throw refuse(origin, malformed);
    else if (operator === '}') result += context.lookUp(name) ?? warnOfUnset(name, origin, context);
    else {
      const end = findClosingBrace(text, position);
      if (end < 0) throw refuse(origin, malformed);
      result += applyOperator({ name, operator, operand: text.slice(position, end) }, origin, context, depth);
      position = end + 1;
      reference.lastIndex = position;
    }
    if (result.length > maxValueCharacters)
      throw refuse(origin, `the value has more than ${maxValueCharacters} characters: put it into a file`);
  }
  context.count('characters', result.length + text.length, origin);
  return result + text.slice(position);
}

function warnOfUnset(name: string, origin: Origin, { warn, isConfidential }: InterpolationContext): string {
  warn(
    origin,
    isConfidential
      ? `the value in line ${origin.line} uses a variable that is not set: set it, or put a value with $ in single quotes`
      : `the variable ${shorten(name)} is not set, and counts as empty: ${setIt}, or write $$ for a dollar sign`,
  );
  return '';
}

/** Skips pairs of braces, as in JSON. Otherwise returns the line's last brace; -1 if it has none. */
function findClosingBrace(text: string, start: number): number {
  let [open, last] = [1, -1];
  for (let index = start; index < text.length && text[index] !== '\n'; index += 1) {
    if (text[index] === '{') open += 1;
    if (text[index] !== '}') continue;
    last = index;
    open -= 1;
    if (open === 0) break;
  }
  return last;
}

function applyOperator(
  { name, operator, operand }: Readonly<Record<'name' | 'operator' | 'operand', string>>,
  origin: Origin,
  context: InterpolationContext,
  depth: number,
): string {
  const value = context.lookUp(name);
  const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'));
  if (operator.endsWith('+')) return isSet ? interpolate(operand, origin, context, depth + 1) : '';
  if (isSet) return value;
  if (operator.endsWith('-')) return interpolate(operand, origin, context, depth + 1);
  if (context.isConfidential)
    throw refuse(origin, `a variable that this line requires has no value: ${setIt}`);
  const reason = operand === '' ? '' : ` (${shorten(operand)})`;
  throw refuse(origin, `the variable ${shorten(name)} needs a value${reason}: ${setIt}`);
}
