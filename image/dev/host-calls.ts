/**
 * Reports code of the agent that reaches its machine past `runtime/base/host/`. The simulated site replaces
 * that folder, so any other way would use the real clock, disk or network.
 */
import { withoutComments } from './banned-calls.ts';
import { importsOf, isTestCode } from './imports.ts';
import type { SourceFile } from './sources.ts';

const host = 'runtime/base/host/';
/** The simulation's node agent uses the real code for local volumes. */
const agentFolders = /^runtime\/((agent|cluster|peers|components)\/|.*\/keep-local-volumes\.ts)/;

/** The rule ends at these files and folders. */
const edges = [
  host,
  // These tune or watch the real process, and a simulated agent does not start them.
  'runtime/agent/allocation.ts',
  'runtime/agent/settle.ts',
  // These read the program's own files.
  'runtime/base/version.ts',
  'runtime/kubernetes/api/schemas/generated-files.ts',
  'runtime/components/dashboard/build-page.ts',
  // This runs in a browser.
  'runtime/components/dashboard/page/',
  // The simulation has a model of containers, and does not speak etcd's protocol.
  'runtime/kubernetes/node/start-node.ts',
  'runtime/datastore/etcd/server.ts',
  'runtime/datastore/etcd/etcd-store.ts',
];

/** For each module that reaches the machine, the names that may be imported nevertheless. */
const harmlessNames: readonly (readonly [module: RegExp, names: RegExp])[] = [
  [/^(node:(fs|os|timers|dns|dgram|https|http2|child_process|perf_hooks)\b|better-sqlite3)/, /^constants$/],
  [/^node:net$/, /^(isIP(v\d)?|BlockList|SocketAddress)$/],
  [/^node:tls$/, /^getCACertificates$/],
  [/^node:http$/, /^(Agent|IncomingMessage|ServerResponse|STATUS_CODES)$/],
  [/^node:worker_threads$/, /^(parentPort|workerData)$/],
  [/^node:crypto$/, /^(?!random|generate|getRandom|webcrypto|subtle)/],
];

const bannedGlobals =
  /(?<![\w.])(Date\.now|new Date\(\)|performance\.now|AbortSignal\.timeout|Math\.random|crypto\.(random|generate|getRandom|subtle)\w*)/g;
const timers = /(?<![\w.#])(set|clear)(Timeout|Interval|Immediate)\b/g;
const valueImports = /^(?:import|export) (?!type )([\w\s{},*]+) from '([^']+)';/gm;

/** Returns one sentence for each violation. */
export function checkHostCalls(sources: readonly SourceFile[]): string[] {
  return filesOfAgent(sources).flatMap(({ path, text }) =>
    [...new Set(directUses(text))].map((use) => `${path} uses ${use}: use ${host} instead (see its README)`),
  );
}

/** The files of the agent's folders, and all that they load. */
export function filesOfAgent(sources: readonly SourceFile[]): SourceFile[] {
  const inside = sources.filter(
    ({ path }) => !isTestCode(path) && !edges.some((edge) => path.startsWith(edge)),
  );
  const byPath = new Map(inside.map((file) => [file.path, file]));
  const found = new Set(inside.filter(({ path }) => agentFolders.test(path)));
  for (const { path, text } of found)
    for (const target of importsOf({ path, text: text.replace(/^import type [^;]*;/gm, '') }))
      if (byPath.has(target)) found.add(byPath.get(target)!);
  return [...found];
}

function directUses(text: string): string[] {
  const imported = [...text.matchAll(valueImports)].flatMap(([, list = '', module = '']) =>
    namesIn(list).map((name) => ({ name, module })),
  );
  const code = withoutComments(text.replace(valueImports, ''));
  return [
    ...imported
      .filter(({ name, module }) => harmlessNames.some(([of, names]) => of.test(module) && !names.test(name)))
      .map(({ name, module }) => `${name} from ${module}`),
    ...(code.match(bannedGlobals) ?? []),
    ...(code.match(timers) ?? []).filter((timer) => !imported.some(({ name }) => name === timer)),
  ];
}

/** The names of an import as their module exports them, without types. */
function namesIn(list: string): string[] {
  return list
    .split(/[{},]/)
    .map((part) => part.trim().split(' ')[0] ?? '')
    .filter((name) => name !== '' && name !== 'type');
}
