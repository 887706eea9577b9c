/** `trivet --version`: prints the versions of this program and its main parts. */
import Database from 'better-sqlite3';
import { protocol } from '../base/protocol.ts';
import { commit, linkage, systemVersion, version } from '../base/version.ts';

interface Parts {
  readonly version: string;
  /** The version of the recipe that the program was built for. */
  readonly system: string;
  readonly protocol: number;
  readonly commit: string;
  readonly node: string;
  readonly sqlite: string;
  readonly architecture: string;
  /** 'dynamic': the executable needs shared libraries of the system. */
  readonly linkage: 'static' | 'dynamic';
}

const architectureNames: Readonly<Record<string, string>> = { x64: 'x86_64' };

/** Asks SQLite itself for its version, so that the output is true for the running program. */
export function readParts(): Parts {
  const database = new Database(':memory:');
  const sqlite = database.prepare<[], string>('SELECT sqlite_version()').pluck().get() ?? 'unknown';
  database.close();
  return {
    version,
    system: systemVersion,
    protocol,
    commit: commit(),
    node: process.versions.node,
    sqlite,
    architecture: architectureNames[process.arch] ?? process.arch,
    linkage,
  };
}

export function versionCommand(options: { readonly json: boolean }): void {
  const parts = readParts();
  process.stdout.write(options.json ? `${JSON.stringify(parts, null, 2)}\n` : formatParts(parts));
}

function formatParts(parts: Parts): string {
  const rows = [
    ...(parts.system === parts.version ? [] : [['system', parts.system]]),
    ['commit', parts.commit],
    ['Node', parts.node],
    ['SQLite', parts.sqlite],
    ['program', `${parts.architecture}, ${parts.linkage}`],
  ];
  return `trivet ${parts.version}\n${rows.map(([name, value]) => `  ${name?.padEnd(9)}${value}\n`).join('')}`;
}
