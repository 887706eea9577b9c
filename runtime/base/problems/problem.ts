/** A problem of the site. Status, alerts, dashboard, trials and fleet reports all use this one form. */
import { redactAndCut } from '../logging/redact.ts';
import { entryOf, type ProblemCode } from './catalogue.ts';
import type { ProblemKind, Severity } from './entry.ts';

export interface Problem {
  /** Stays the same for as long as the problem lasts, even if its texts change. */
  readonly key: string;
  /** Members of later versions may send codes that the catalogue lacks. */
  readonly code: ProblemCode;
  readonly kind: ProblemKind;
  /** The thing that has the problem: its kind, and then its name, such as `Deployment shop/web`. */
  readonly subject: string;
  /** `info` is never sent as an alert. */
  readonly severity: Severity;
  /** Whether visitors can notice it, or a release can cause it. Only such problems fail an update. */
  readonly isHealth: boolean;
  /** Set if a server outside of the site cannot be reached. Such a problem says nothing about a version. */
  readonly isOfUplink?: boolean;
  /** The offline machines because of which a workload lacks pods. */
  readonly lostMachines?: readonly string[];
  /** The subjects that hold the route, port or address that it lacks, if that is its only known fault. */
  readonly rivals?: readonly string[];
  /** One sentence that describes the problem. */
  readonly title: string;
  /** Further sentences with the cause and the remedy. May be ''. */
  readonly advice: string;
  /** The command to run next; '' if there is none. It must not contain free text that users have written. */
  readonly command: string;
  /** The machines that it is about, or that report it. */
  readonly nodes: readonly string[];
  /** '' unless it is about an application. */
  readonly namespace: string;
  /** When it began, in milliseconds since 1970. Only shown, because clocks can jump. Producers omit it. */
  readonly since?: number | undefined;
  /** Replaces the delay of its code, for example if the cause is clearly no normal start. */
  readonly delaySeconds?: number;
  /** The last lines of a failed container. Only operators who may read logs get them. */
  readonly log?: string;
  /** Replaces title and advice in alerts and reports. Set it if they can quote the values of a Secret. */
  readonly redactedTitle?: string;
}

type Fields = Partial<Omit<Problem, 'code' | 'kind' | 'subject'>>;

/** The subject for problems of the machine that reports them. It becomes `Node NAME`. */
export const thisNode = 'Node';

const ranks = { critical: 0, warning: 1, info: 2 } as const;
/** Title and advice are each cut after this many characters. */
const maxTextCharacters = 4_000;

/** @param content the fields that differ from the code's entry, or just sentences for `headed` */
export function problemOf(
  code: ProblemCode,
  subject: string,
  content: string | (Pick<Problem, 'title'> & Fields),
): Problem {
  const { kind = 'StatusWarning', severity = 'warning', isHealth = false, command = '' } = entryOf(code);
  const defaults = { kind, severity, isHealth, command, advice: '', nodes: [], namespace: '' };
  const fields = typeof content === 'string' ? headed(content) : content;
  return withSafeTexts({ key: `${code}/${subject}`, code, subject, ...defaults, ...fields });
}

/** Removes credentials, and limits the length. */
export function withSafeTexts(problem: Problem): Problem {
  const clean = (text: string): string => redactAndCut(text, maxTextCharacters);
  return { ...problem, title: clean(problem.title), advice: clean(problem.advice) };
}

/** Returns no problem if there is no text. */
export function problemIf(
  code: ProblemCode,
  subject: string,
  text: string | null | undefined | false,
): readonly Problem[] {
  return text ? [problemOf(code, subject, text)] : [];
}

/** Names the node that has found the problem, unless the problem names its machines itself. */
export function reportedBy(node: string, problem: Problem): Problem {
  const { code, key, subject, nodes } = problem;
  const named = { ...problem, nodes: nodes.length > 0 ? nodes : [node] };
  if (subject !== thisNode) return named;
  return { ...named, subject: `Node ${node}`, key: key === `${code}/${subject}` ? `${key} ${node}` : key };
}

export function withoutLog({ log: _, ...problem }: Problem): Problem {
  return problem;
}

/** Returns the problem as it may leave the site. */
export function redactProblem(problem: Problem): Problem {
  const { redactedTitle: title, ...rest } = withSafeTexts(withoutLog(problem));
  return title === undefined ? rest : { ...rest, title, advice: 'A support bundle has the reason.' };
}

/** Makes the first sentence the title. This affects only the layout: no decision depends on it. */
export function headed(text: string): Pick<Problem, 'title' | 'advice'> {
  const end = /\. (?=[A-Z])/.exec(text)?.index ?? text.length;
  return { title: text.slice(0, end + 1), advice: text.slice(end + 2) };
}

/** Returns the problem as an item of `warnings`. */
export function sentencesOf({ title, advice }: Pick<Problem, 'title' | 'advice'>): string {
  return advice === '' ? title : `${title} ${advice}`;
}

/** Sorts the most serious problem first. */
export function bySeverity(one: Pick<Problem, 'severity'>, other: Pick<Problem, 'severity'>): number {
  return ranks[one.severity] - ranks[other.severity];
}

export function delayOf({ code, delaySeconds }: Problem): number {
  return delaySeconds ?? entryOf(code).delaySeconds ?? 0;
}
