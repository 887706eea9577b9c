/**
 * Serves `/healthz`, `/livez` and `/readyz`, the health of this node as text for load balancers and people.
 */

import { messageOf } from '../../../base/message-of.ts';
import type { HealthMeter } from '../metrics/health-metrics.ts';
import type { HttpAnswer, HttpRequest } from './exchange.ts';
import { textAnswer } from './plain-answers.ts';

export interface HealthCheck {
  readonly name: string;
  /** A former name, which still works in paths and for `exclude`. */
  readonly alias?: string;
  /** True if a node that fails this check should get no requests, but need not be restarted. */
  readonly readinessOnly: boolean;
  /** Rejects with the reason of the failure. */
  readonly run: () => Promise<void>;
}

const roots = ['healthz', 'livez', 'readyz'];

/** The paths of the health checks in the list at `/`. */
export function healthPaths(checks: readonly HealthCheck[]): readonly string[] {
  return roots.flatMap((root) => [
    `/${root}`,
    ...checksOf(checks, root).map(({ name }) => `/${root}/${name}`),
  ]);
}

function checksOf(checks: readonly HealthCheck[], root: string): readonly HealthCheck[] {
  return checks.filter(({ readinessOnly }) => root !== 'livez' || !readinessOnly);
}

/** @returns null if the path belongs to no health check */
export async function serveHealth(
  checks: readonly HealthCheck[],
  { path, query }: HttpRequest,
  meter: HealthMeter = () => {},
): Promise<HttpAnswer | null> {
  const [root = '', ...below] = path.split('/').filter((part) => part !== '');
  if (!roots.includes(root)) return null;
  const ofRoot = checksOf(checks, root);
  const isNamed = (check: HealthCheck, name: string): boolean => check.name === name || check.alias === name;
  if (below.length > 0) {
    // Each check has its own path below `/healthz`, `/livez` and `/readyz`. This includes readiness checks,
    // which `/livez` itself leaves out.
    const check = checks.find((one) => isNamed(one, below.join('/')));
    return check === undefined ? null : await answerOne(check);
  }
  const asked = [...new Set(query.getAll('exclude'))];
  const excluded = new Set(ofRoot.filter((check) => asked.some((name) => isNamed(check, name))));
  const results = await Promise.all(
    ofRoot.map(async (check) => ({
      check,
      ...(excluded.has(check)
        ? { why: '', isExcluded: true }
        : { why: await reasonOf(check), isExcluded: false }),
    })),
  );
  for (const { check, why, isExcluded } of results) if (!isExcluded) meter(check.name, root, why === '');
  const isWell = results.every(({ why }) => why === '');
  if (isWell && !query.has('verbose')) return textAnswer(200, 'ok');
  const lines = results.map(({ check, why, isExcluded }) =>
    isExcluded
      ? `[+]${check.name} excluded: ok`
      : why === ''
        ? `[+]${check.name} ok`
        : // Anyone may read this list, so the reason is given only at the path of the check itself.
          `[-]${check.name} failed: reason withheld`,
  );
  const unknown = asked.filter((name) => !ofRoot.some((check) => isNamed(check, name))).sort();
  if (unknown.length > 0) {
    const names = unknown.map((name) => JSON.stringify(name)).join(',');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  const verdict = isWell ? `${root} check passed` : `${root} check failed`;
  return textAnswer(isWell ? 200 : 500, `${[...lines, verdict].join('\n')}\n`);
}

async function answerOne(check: HealthCheck): Promise<HttpAnswer> {
  const why = await reasonOf(check);
  return why === '' ? textAnswer(200, 'ok') : textAnswer(500, `internal server error: ${why}\n`);
}

async function reasonOf({ run }: HealthCheck): Promise<string> {
  try {
    await run();
    return '';
  } catch (error) {
    return messageOf(error);
  }
}
