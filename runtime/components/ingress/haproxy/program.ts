/** Asks the program `haproxy` for its version, and whether it accepts a configuration. */
import { promisify } from 'node:util';
import { existsSync } from '../../../base/host/files.ts';
import { execFile } from '../../../base/host/programs.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { type Route, type RoutingTable, withFilters } from '../routes/route.ts';

const run = (program: string, words: readonly string[]) =>
  promisify(execFile)(program, words, { env: {}, timeout: 120_000 });

/** Returns a full sentence if the program is missing or too old; otherwise null. */
export async function validateProgram(program: string): Promise<string | null> {
  const advice = 'Install the package haproxy, version 2.6 or later, for example with "apt install haproxy".';
  if (!existsSync(program)) return `The ingress needs ${program}. ${advice}`;
  const [, major, minor] = /version (\d+)\.(\d+)/.exec((await run(program, ['-v'])).stdout) ?? [];
  return Number(major) * 100 + Number(minor) >= 206
    ? null
    : `${program} is too old for the ingress. ${advice}`;
}

/** Returns HAProxy's first complaint, or null. Rejects if the check itself fails. */
export async function checkConfig(program: string, file: string): Promise<string | null> {
  try {
    await run(program, ['-c', '-f', file]);
    return null;
  } catch (error) {
    const { code, stderr = '' } = error as { code?: unknown; stderr?: string };
    const alert = /^\[ALERT\].*? : (?:config : )?(?:parsing \[.*?\] ?: )?(.*)/m.exec(stderr)?.[1];
    if (code !== 1 || alert === undefined) throw error;
    return alert.slice(0, 300);
  }
}

/** Finds the objects that make HAProxy refuse a table, by halving. Returns the complaint about each. */
export async function findRefused(
  table: RoutingTable,
  check: (part: RoutingTable) => Promise<string | null>,
): Promise<ReadonlyMap<ApiObject, string>> {
  const refused = new Map<ApiObject, string>();
  const routes = table.routes.map(ownPart);
  const checkOnly = (owners: readonly ApiObject[]) =>
    check({
      routes: routes.filter(({ owner }) => owners.includes(owner)),
      certificates: table.certificates.filter(({ owner }) => owners.includes(owner)),
      challenges: [],
    });
  const search = async (owners: readonly ApiObject[]): Promise<void> => {
    const complaint = owners.length === 0 ? null : await checkOnly(owners);
    if (complaint === null) return;
    if (owners.length === 1) return void refused.set(owners[0]!, complaint);
    await search(owners.slice(0, owners.length >> 1));
    await search(owners.slice(owners.length >> 1));
  };
  // If even the empty table is refused, no object is to blame.
  if ((await checkOnly([])) === null)
    await search([...new Set([...routes, ...table.certificates].map(({ owner }) => owner))]);
  return refused;
}

/** Leaves only the texts of one object in a route, so that no object is blamed for those of another. */
function ownPart(route: Route): Route {
  const {
    copiedFor: owner,
    match: { scheme, host },
    targets,
  } = route;
  if (owner === undefined)
    return withFilters({ ...route, yieldsTo: [], refuses: [] }, (filters) =>
      filters.filter(({ kind }) => kind !== 'guardPath'),
    );
  return withFilters(
    { owner, match: { scheme, host, path: { kind: 'prefix', value: '' } }, targets },
    (filters) => filters.filter(({ kind }) => kind === 'clientCertificate'),
  );
}
