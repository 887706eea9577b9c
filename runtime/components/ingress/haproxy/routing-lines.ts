/**
 * Writes the lines of a frontend that choose the backend. Most hosts have only plain paths, and are found by
 * one search in a tree. The routes of the other hosts are tried in their order. Pure.
 */
import { isPattern } from '../routes/compare-paths.ts';
import {
  type Entrance,
  failing,
  type Match,
  type PathMatch,
  type Route,
  type ValueMatch,
} from '../routes/route.ts';
import { escapeRegex } from '../routes/values.ts';
import { type Definitions, destinationTest, hostSample, regex, word } from './words.ts';

/**
 * The key of a request is `HOST:PATH/?`. A host has no colon and a path no question mark, so each of these
 * kinds of match is a prefix of the key.
 */
const keyEndings: Partial<Record<PathMatch['kind'], string>> = { exact: '/?', prefix: '/', start: '' };
const hostLine = `http-request set-var(req.host) ${hostSample}`;

/** HAProxy wants all `actions` before the first of the `choices`. */
export function routingLines(routes: readonly Route[], entrances: readonly Entrance[], define: Definitions) {
  const shared = sharedLines(
    routes.filter(({ match }) => !match.address),
    define,
  );
  const ofGateways = [
    ...routes.flatMap((route, index) =>
      route.match.address ? listedLines(`own${index}`, route, define) : [],
    ),
    ...entrances.flatMap(({ address }) =>
      address ? `use_backend no-route if { ${destinationTest(address)} }` : [],
    ),
  ];
  if (ofGateways.length === 0) return shared;
  return {
    actions: [...new Set([...shared.actions, hostLine])],
    choices: [...ofGateways, ...shared.choices],
  };
}

function sharedLines(routes: readonly Route[], define: Definitions) {
  const listedHosts = new Set(routes.filter((route) => !fitsTree(route)).map(({ match }) => match.host));
  const listed = routes.filter(({ match }) => listedHosts.has(match.host));
  const entries = routes
    .filter(({ match }) => !listedHosts.has(match.host))
    .map(
      ({ match: { host, path }, targets }) =>
        `${host}:${path.value}${keyEndings[path.kind]} ${define.backend(targets[0]!)}\n`,
    );
  const search = `${hostSample},concat(:,req.path,/?),map_beg(${define.file('map', entries.join(''))})`;
  const actions = ['http-request set-var(req.path) path'];
  if (listed.length === 0) return { actions, choices: [`use_backend %[${search}]`] };
  return {
    actions: [...actions, `http-request set-var(req.backend) ${search}`, hostLine],
    choices: [
      'use_backend %[var(req.backend)] if { var(req.backend) -m found }',
      ...listed.flatMap((route, index) => listedLines(`route${index}`, route, define)),
    ],
  };
}

function fitsTree({
  match: { host, path, method, headers, query },
  targets,
  yieldsTo,
  copiedFor,
}: Route): boolean {
  if (yieldsTo || copiedFor) return false;
  if (method || headers || query || targets.length > 1 || !(path.kind in keyEndings)) return false;
  // The key of `/a` also begins with `/a/`.
  if (path.kind === 'start' && path.value.endsWith('/')) return false;
  return /^\w[\w.-]*$/.test(host) && /^[\w./~%-]*$/.test(path.value);
}

function listedLines(name: string, route: Route, define: Definitions): readonly string[] {
  const { match, targets, yieldsTo = [], refuses = [] } = route;
  const tests = testsOf(match);
  const condition = tests.map((_, index) => `${name}.${index}`).join(' ');
  const refuse = (when: string) => `use_backend ${define.backend(failing(503))} if ${when}`;
  const inline = (all: readonly string[]) => all.map((test) => `{ ${test} }`).join(' ');
  const unlessYielded = yieldsTo.length > 0 ? ` !${name}.yields` : '';
  return [
    ...tests.map((test, index) => `acl ${name}.${index} ${test}`),
    ...(route.isProtected && isPattern(match.path)
      ? [refuse(`${inline(placeTests(match))} ${isUndecided(match.path)}`)]
      : []),
    ...[...yieldsTo, ...refuses.map(({ path }) => path)]
      .filter(isPattern)
      .map((path) => refuse(`${condition} ${isUndecided(path)}`)),
    ...refuses.map((other) => refuse(`${condition} ${inline(testsOf(other))}`)),
    ...yieldsTo.map((path) => `acl ${name}.yields ${pathTest(path)}`),
    ...targets.map((target, index) => {
      const remaining = targets.slice(index).reduce((sum, { weight }) => sum + weight, 0);
      const chance = remaining === target.weight ? '' : ` { rand(${remaining}) lt ${target.weight} }`;
      return `use_backend ${define.backend(target)} if ${condition}${unlessYielded}${chance}`;
    }),
  ];
}

/**
 * HAProxy takes a search that reaches its limit for no match, so a long path could pass a protected pattern.
 * With an empty alternative, the limit is the only way to fail.
 */
function isUndecided({ kind, value }: PathMatch): string {
  return `!{ path -m reg -- ${regex(kind === 'regex' ? `^(?:${value})$|^` : `(?i)^(?:${value})|^`)} }`;
}

function placeTests({ address, host }: Match): readonly string[] {
  return [
    ...(address ? [destinationTest(address)] : []),
    ...(host === '' ? [] : [`var(req.host) ${hostTest(host)}`]),
  ];
}

function testsOf(match: Match): readonly string[] {
  const { path, method, headers = [], query = [] } = match;
  return [
    ...placeTests(match),
    pathTest(path),
    ...(method ? [`method -- ${word(method)}`] : []),
    ...headers.map((one) => `req.fhdr(${word(one.name)}) ${valueTest(one)}`),
    ...query.map((one) => `urlp(${word(one.name)}),url_dec(1) ${valueTest(one)}`),
  ];
}

export function hostTest(host: string): string {
  if (host.startsWith('**')) return `-m end -- ${word(host.slice(2))}`;
  if (host.startsWith('*')) return `-m reg -- ${regex(`^[^.]+${escapeRegex(host.slice(1))}$`)}`;
  return `-m str -- ${word(host)}`;
}

export function pathTest({ kind, value }: PathMatch): string {
  switch (kind) {
    case 'exact':
    case 'regex':
      return `path ${valueTest({ value, isRegex: kind === 'regex' })}`;
    case 'prefix':
      return `path,concat(/) -m beg -- ${word(value)}/`;
    case 'start':
      return `path -m beg -- ${word(value)}`;
    case 'regexStart':
      return `path -m reg -- ${regex(`(?i)^(?:${value})`)}`;
  }
}

function valueTest({ value, isRegex }: Omit<ValueMatch, 'name'>): string {
  return isRegex ? `-m reg -- ${regex(`^(?:${value})$`)}` : `-m str -- ${word(value)}`;
}
