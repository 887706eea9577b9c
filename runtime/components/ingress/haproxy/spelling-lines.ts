/**
 * Writes the lines with which a route keeps other spellings of protected paths from its pods. Express and
 * ASP.NET ignore case, Tomcat drops `;` parameters, and Windows drops final dots and spaces. Pure.
 */
import { isPattern } from '../routes/compare-paths.ts';
import type { PathGuard, PathMatch } from '../routes/route.ts';
import { hostTest, pathTest } from './routing-lines.ts';
import { answer, hostSample, literal, regex, word } from './words.ts';

const refusal = answer(400, 'The path is ambiguous.');
const padding = '[\\x00-\\x20.\\x85\\xa0\\xc2]';
/** These steps turn a decoded path into what a lenient server makes of it. JavaScript reads them too. */
const foldings = [
  // Java and .NET take these letters for ASCII ones when they ignore case: ſ, the Kelvin sign, ı and İ.
  ['\\xc5\\xbf', 's'],
  ['\\xe2\\x84\\xaa', 'k'],
  ['\\xc4[\\xb0\\xb1]', 'i'],
  ['\\x5c', '/'],
  // Parameters, streams of NTFS, and what ends a path for a server that decodes it first.
  ['([;?#\\x00]|::?\\$)[^/]*', ''],
  [`(?<!${padding})${padding}+(?=/|$)`, ''],
  ['//+', '/'],
] as const;

export function spellingLines({ protectedPaths }: PathGuard): readonly string[] {
  const separators = `${refusal} if { path -i -m sub %2f %5c ${word('\\')} /..; /.; } || { path -m reg ${regex('/;.*/')} }`;
  if (protectedPaths.length === 0) return [separators];
  const replace = ([pattern, text]: readonly [string, string]) => word(`regsub('${pattern}','${text}',g)`);
  return [
    separators,
    // A proxy in the pod may decode the path once more.
    `http-request set-var(req.folded) path,${replace(['%25(?=[0-9A-Fa-f]{2})', '%'])},url_dec`,
    `${refusal} if !{ var(req.folded) -m found } || { var(req.folded) -m reg ${regex(`[/\\\\]\\.\\.${padding}*+([/\\\\;]|$)`)} }`,
    ...foldings.map((step) => `http-request set-var(req.folded) var(req.folded),${replace(step)}`),
    ...protectedPaths.flatMap(({ host, path, exactly }) => {
      const isOther = `${host === '' ? '' : `{ ${hostSample} ${hostTest(host)} } `}!{ ${pathTest(exactly)} }`;
      const pattern = foldedPattern(path);
      const test = (sample: string, text: string) =>
        `{ var(req.folded)${sample} -m reg -- ${regex(`(?i)${text}`)} }`;
      // A search that reaches its limit also fails with an empty alternative.
      const tests = [test('', pattern), test(',rtrim(/)', pattern), `!${test('', `${pattern}|^`)}`];
      return [...redirectLines(path, isOther), ...tests.map((one) => `${refusal} if ${isOther} ${one}`)];
    }),
  ];
}

/** An application's own links can differ in case or in the final slash, so these lead to the login. */
function redirectLines(path: PathMatch, isOther: string): readonly string[] {
  const { kind, value } = path;
  if (isPattern(path) || !/^(\/[\w.~-]+)+\/?$/.test(value)) return [];
  const stem = value.replace(/\/$/, '');
  const hasSlash = kind === 'exact' || stem !== value;
  const pattern = `(?i)^${stem.replaceAll('.', '\\.')}${endingOf(path)}`;
  const rest = `%[pathq,regsub(^${stem}${hasSlash ? '/?' : ''},,i)]`;
  return [
    `http-request redirect code 307 location ${literal(value)}${rest} if ${isOther} { path -m reg -- ${regex(pattern)} }`,
  ];
}

function endingOf({ kind, value }: PathMatch): string {
  if (kind === 'exact') return '/?$';
  return kind === 'start' && !value.endsWith('/') ? '' : '(/|$)';
}

function foldedPattern(path: PathMatch): string {
  const { kind, value } = path;
  if (isPattern(path)) return `^(?:${value})${kind === 'regex' ? '$' : ''}`;
  const decoded = Buffer.from(value)
    .toString('latin1')
    .replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  // The last segment of a `start`, such as `/.`, goes on in the request.
  const end = kind === 'start' ? decoded.lastIndexOf('/') : decoded.length;
  const folded = foldings.reduce(
    (text, [from, to]) => text.replace(new RegExp(from, 'g'), to),
    decoded.slice(0, end),
  );
  const letters = Buffer.from((folded + decoded.slice(end)).replace(/\/$/, ''), 'latin1').toString();
  return `^${[...letters].map(anyCase).join('')}${endingOf(path)}`;
}

/** HAProxy compares bytes, so it ignores only the case of ASCII. */
function anyCase(letter: string): string {
  if (/[\w/]/.test(letter)) return letter;
  const forms = new Set([letter, letter.toLowerCase(), letter.toUpperCase()]);
  return `(?:${[...forms].map((form) => Buffer.from(form).toString('hex').replace(/../g, '\\x$&')).join('|')})`;
}
