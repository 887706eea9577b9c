/** Makes problems of plain sentences: those of earlier versions, and lists whose items have no names. */

import { redact } from '../logging/redact.ts';
import type { ProblemCode } from './catalogue.ts';
import { headed, type Problem, problemOf, sentencesOf, withoutLog, withSafeTexts } from './problem.ts';

export interface Warned {
  readonly warnings: readonly string[];
  readonly problems?: readonly Problem[];
}

/** Returns both fields of a status. Members, commands and scripts of earlier versions read `warnings`. */
export function warnedOf(problems: readonly Problem[]): Required<Warned> {
  const unique = new Map(problems.map(withSafeTexts).map((one) => [sentencesOf(one), one]));
  return { warnings: [...unique.keys()], problems: [...unique.values()] };
}

/** A member of an earlier version passes on its leader's problems, and adds only sentences of its own. */
export function problemsOfStatus({ warnings, problems = [] }: Warned): readonly Problem[] {
  const known = new Set(problems.map(sentencesOf));
  return [...problems, ...warnings.filter((text) => !known.has(text)).map(opaqueProblem)];
}

export function opaqueProblem(text: string): Problem {
  const fields = headed(text);
  const problem = problemOf('StatusWarning', 'Cluster', { ...fields, key: earlierKeyOf(fields) });
  // Version 0.3.0 sends this released text under a name of its own, which alert routes may match.
  return text.startsWith('This machine started at ') ? { ...problem, kind: 'UnplannedRestart' } : problem;
}

/** Returns the key under which version 0.3.0 stores the alert for a warning. */
export function earlierKeyOf({ title }: Pick<Problem, 'title'>): string {
  return `StatusWarning/${withoutDetails(title)}`;
}

/** For several problems with one code and subject. Only their titles tell them apart. */
export function listedProblems(
  code: ProblemCode,
  subject: string,
  texts: readonly string[],
): readonly Problem[] {
  return texts
    .map(headed)
    .map((fields) => problemOf(code, subject, { ...fields, key: `${code}/${withoutDetails(fields.title)}` }));
}

/** Removes times, amounts and errors in brackets, which change while a problem lasts. Keeps names. */
function withoutDetails(sentence: string): string {
  return redact(sentence)
    .slice(0, 400)
    .replace(/\([^()]*\)/g, '')
    .replace(/\d{4}-\d\d-\d\d([T ][\d:.]+Z?)?/g, '#')
    .replace(/(?<=^| )(?<!port )\d[\d,]*(\.\d+)?(?!\.\d|[\d-]) ?(%|[A-Za-z]+)?/g, '#');
}

export function withoutLogs<Status extends Warned>(status: Status): Status {
  return status.problems ? { ...status, problems: status.problems.map(withoutLog) } : status;
}
