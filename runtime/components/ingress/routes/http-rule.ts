/** Reads the matches, filters and timeouts of an HTTPRoute's rule. Throws `RouteError`. Pure. */
import type {
  HeaderModifier,
  NamedValue,
  PathModifier,
  RouteFilter,
  RouteMatch,
  RouteRule,
} from '../../ingress-api/gateway-api.ts';
import { standardPorts } from '../declaration.ts';
import {
  type Filter,
  type HeaderFilter,
  type Match,
  type PathMatch,
  schemes,
  type ValueMatch,
} from './route.ts';
import {
  matching,
  readChoice,
  readHost,
  readInteger,
  readName,
  readPath,
  readRegex,
  readText,
  redirectCodes,
  refuse,
} from './values.ts';

export function readMatch(field: string, match: RouteMatch): Omit<Match, 'scheme' | 'host'> {
  const { path = {}, method, headers = [], queryParams = [] } = match;
  return {
    path: readPathMatch(`${field}.path`, path),
    method: method === undefined ? undefined : readName(`${field}.method`, method),
    headers: readValues(
      `${field}.headers`,
      headers.map((one) => ({ ...one, name: one.name.toLowerCase() })),
    ),
    query: readValues(`${field}.queryParams`, queryParams),
  };
}

function readPathMatch(
  field: string,
  { type = 'PathPrefix', value = '/' }: NonNullable<RouteMatch['path']>,
): PathMatch {
  switch (readChoice(`${field}.type`, type, ['Exact', 'PathPrefix', 'RegularExpression'])) {
    case 'Exact':
      return { kind: 'exact', value: readPath(`${field}.value`, value) };
    case 'PathPrefix':
      return { kind: 'prefix', value: readPath(`${field}.value`, value).replace(/(?<!\/)\/+$/, '') };
    case 'RegularExpression':
      return { kind: 'regex', value: readRegex(`${field}.value`, value) };
  }
}

/** Only the first entry for each name counts. */
function readValues(field: string, entries: readonly NamedValue[]): readonly ValueMatch[] | undefined {
  if (entries.length === 0) return undefined;
  return entries.flatMap(({ type = 'Exact', name, value }, index) => {
    if (entries.findIndex((one) => one.name === name) < index) return [];
    const own = `${field}[${index}]`;
    const isRegex = readChoice(`${own}.type`, type, ['Exact', 'RegularExpression']) !== 'Exact';
    if (value === '') refuse(`${own}.value`, value, 'at least one character long');
    return {
      name: readName(`${own}.name`, name),
      value: (isRegex ? readRegex : readText)(`${own}.value`, value),
      isRegex,
    };
  });
}

const unitMilliseconds: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** The shorter timeout applies. A duration of zero means no limit. */
export function readTimeouts(field: string, { timeouts = {} }: RouteRule): readonly Filter[] {
  const limits = Object.entries(timeouts).map(([name, value]) => {
    const text = matching(/^(\d{1,5}(h|ms|m|s)){1,4}$/, 'a duration, such as 30s')(`${field}.${name}`, value);
    const parts = [...text.matchAll(/(\d+)(\D+)/g)];
    return (
      parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitMilliseconds[unit!]!, 0) ||
      Number.MAX_SAFE_INTEGER
    );
  });
  return limits.length === 0 ? [] : [{ kind: 'timeout', of: 'server', milliseconds: Math.min(...limits) }];
}

export function readFilters(
  field: string,
  { filters = [] }: Pick<RouteRule, 'filters'>,
  match: Match,
): readonly Filter[] {
  return filters.flatMap((filter, index) => readFilter(`${field}.filters[${index}]`, filter, match));
}

function readFilter(field: string, filter: RouteFilter, match: Match): readonly Filter[] {
  switch (
    readChoice(`${field}.type`, filter.type, [
      'RequestHeaderModifier',
      'ResponseHeaderModifier',
      'URLRewrite',
      'RequestRedirect',
    ])
  ) {
    case 'RequestHeaderModifier':
      return readHeaders(`${field}.requestHeaderModifier`, 'request', filter.requestHeaderModifier);
    case 'ResponseHeaderModifier':
      return readHeaders(`${field}.responseHeaderModifier`, 'response', filter.responseHeaderModifier);
    case 'URLRewrite': {
      const { hostname, path } = filter.urlRewrite ?? {};
      const set = hostname
        ? [{ name: 'host', value: readHost(`${field}.urlRewrite.hostname`, hostname) }]
        : [];
      return [
        ...readRewrite(`${field}.urlRewrite.path`, path, match),
        ...readHeaders(field, 'request', { set }),
      ];
    }
    case 'RequestRedirect':
      return readRedirect(`${field}.requestRedirect`, filter, match);
  }
}

function readHeaders(
  field: string,
  of: HeaderFilter['of'],
  { set = [], add = [], remove = [] }: HeaderModifier = {},
): readonly Filter[] {
  const change = (action: HeaderFilter['action'], { name, value }: NamedValue): Filter => {
    // These headers say where a message ends. A wrong one would mix up the requests of different visitors.
    if (/^(content-length|transfer-encoding)$/i.test(name))
      refuse(`a name in ${field}`, name, 'another header');
    return {
      kind: 'header',
      of,
      action,
      name: readName(`a name in ${field}`, name),
      value: readText(`a value in ${field}`, value),
    };
  };
  return [
    ...set.map((entry) => change('set', entry)),
    ...add.map((entry) => change('add', entry)),
    ...remove.map((name) => change('del', { name, value: '' })),
  ];
}

function readRewrite(field: string, modifier: PathModifier | undefined, { path }: Match): readonly Filter[] {
  if (modifier === undefined) return [];
  const { type, replaceFullPath, replacePrefixMatch } = modifier;
  if (readChoice(`${field}.type`, type, ['ReplaceFullPath', 'ReplacePrefixMatch']) === 'ReplaceFullPath')
    return [
      { kind: 'rewrite', pattern: '', parts: [readPath(`${field}.replaceFullPath`, replaceFullPath || '/')] },
    ];
  if (path.kind !== 'prefix')
    refuse(`${field}.type`, type, 'ReplaceFullPath, unless the match is a PathPrefix');
  const prefix = readPath(`${field}.replacePrefixMatch`, replacePrefixMatch || '/').replace(
    /(?<!\/)\/+$/,
    '',
  );
  return [{ kind: 'rewrite', pattern: `.{${path.value.length}}(.*)`, parts: [prefix, 1] }];
}

function readRedirect(field: string, { requestRedirect = {} }: RouteFilter, match: Match): readonly Filter[] {
  const { hostname, path, port, statusCode = 302 } = requestRedirect;
  const scheme = readChoice(`${field}.scheme`, requestRedirect.scheme ?? match.scheme, schemes);
  return [
    ...readRewrite(`${field}.path`, path, match),
    {
      kind: 'redirect',
      scheme,
      status: readChoice(`${field}.statusCode`, statusCode, redirectCodes),
      host: hostname ? readHost(`${field}.hostname`, hostname) : '',
      port: readInteger(`${field}.port`, port ?? standardPorts[scheme], 1, 65_535),
    },
  ];
}
