/** Turns Go comments into OpenAPI descriptions, by the rules of k8s.io/kube-openapi's generator. */
import type { GoConstant } from './declarations.ts';

/** Joins lines to paragraphs. Leaves out markers, TODOs and everything below `---`. */
export function describe(comment: readonly string[]): string {
  let text = '';
  for (const line of comment) {
    if (line === '---') break;
    const leading = line.trimStart();
    if (line === '') {
      text = `${text.slice(0, -1)}\n\n`;
    } else if (leading.startsWith('TODO') || leading.startsWith('+')) {
    } else if (line.startsWith(' ') || line.startsWith('\t')) {
      // An indented line is an example and stays a line of its own.
      text = `${text.slice(0, -1)}\n${line}\n`;
    } else {
      text += `${line} `;
    }
  }
  // Kubernetes' generator writes the text as a Go string, which loses the backslash before a quote or another
  // backslash.
  return text.trim().replace(/\\(["\\])/g, '$1');
}

/** The list of possible values that follows the description of a field with an enumeration. */
export function describeValues(values: readonly GoConstant[]): readonly string[] {
  if (values.length === 0) return [];
  const lines = values.map(({ name, value, comment }) => {
    const text = comment.join('\n').trim();
    const rest = text.startsWith(name) ? text.slice(name.length) : text;
    return ` - \`${JSON.stringify(value)}\` ${rest.trim().replace(/\s+/g, ' ')}`.trimEnd();
  });
  return ['', 'Possible enum values:', ...lines.sort()];
}
