/** The outcomes that kube-apiserver gave, in `recorded.json`. */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { type Cases, generateCases } from './generate-cases.ts';
import { guardCases } from './guard-cases.ts';

interface Recording {
  readonly server: string;
  /** Changes with the cases. */
  readonly digest: string;
  readonly outcomes: Readonly<Record<string, string>>;
  /** For each case, the character under which `outcomes` has its outcome. */
  readonly groups: Readonly<Record<string, string>>;
}

const file = new URL('recorded.json', import.meta.url);
const characters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const digestOf = (cases: Cases): string => hash('sha256', JSON.stringify(cases));

export function allCases(): Cases {
  return { ...generateCases(), ...guardCases() };
}

export function writeRecording(server: string, cases: Cases, all: readonly string[]): void {
  const distinct = [...new Set(all)].sort();
  if (distinct.length > characters.length)
    throw new Error(`${distinct.length} outcomes need more characters`);
  const letters = all.map((outcome) => characters[distinct.indexOf(outcome)]);
  const recording: Recording = {
    server,
    digest: digestOf(cases),
    outcomes: Object.fromEntries(distinct.map((outcome, index) => [characters[index], outcome])),
    groups: Object.fromEntries(
      Object.entries(cases).map(([name, { length }]) => [name, letters.splice(0, length).join('')]),
    ),
  };
  writeFileSync(file, `${JSON.stringify(recording, null, 2)}\n`);
}

export function readRecording(cases: Cases): readonly string[] {
  const { digest, outcomes, groups }: Recording = JSON.parse(readFileSync(file, 'utf8'));
  if (digest !== digestOf(cases)) throw new Error('The cases have changed. Run: npm run record:refusals');
  return [...Object.values(groups).join('')].map((letter) => outcomes[letter]!);
}
