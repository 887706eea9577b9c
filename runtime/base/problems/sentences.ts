/** Converts between problems and plain sentences. */

import { redact } from '../logging/redact.ts';
import type { ProblemCode } from './catalogue.ts';
import { headed, type Problem, problemOf, sentencesOf, withoutLog, withSafeTexts } from './problem.ts';

export interface Warned {
  readonly warnings: readonly string[];
  readonly problems?: readonly Problem[];
}

/** Returns both fields of a status. Commands and scripts read `warnings`. */
export function warnedOf(problems: readonly Problem[]): Required<Warned> {
  const unique = new Map(problems.map(withSafeTexts).map((one) => [sentencesOf(one), one]));
  return { warnings: [...unique.keys()], problems: [...unique.values()] };
}

/** A blank machine's status has no problems. */
export function problemsOfStatus({ problems = [] }: Warned): readonly Problem[] {
  return problems;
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
