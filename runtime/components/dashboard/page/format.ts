/** Formats numbers, times and links for people. Pure. */

import type { State, Tone } from '../../site-copy/state.ts';
import type { CopyView } from '../../volumes/volume-view.ts';
import type { ApplicationName, Graph, SiteView } from '../views.ts';

export function count(number: number, noun: string): string {
  return `${number}\u00a0${noun}${number === 1 ? '' : 's'}`;
}

export function bytes(amount: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, amount)) / 10));
  const value = amount / 1024 ** power;
  return `${Number(value.toFixed(value < 10 ? 1 : 0))}\u00a0${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

export const units: Readonly<Record<Graph['unit'], (value: number) => string>> = {
  bytes,
  share: (value) => `${Math.round(value * 100)}%`,
  cores: (value) => `${Number(value.toFixed(value < 0.1 ? 3 : 2))}\u00a0cores`,
  celsius: (value) => `${Math.round(value)}\u00a0°C`,
};

export function duration(seconds: number): string {
  if (seconds < 60) return `${Math.max(0, Math.round(seconds))}\u00a0s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}\u00a0min`;
  return seconds < 172_800
    ? `${Math.floor(seconds / 3600)}\u00a0h`
    : `${Math.floor(seconds / 86_400)}\u00a0days`;
}

export function age(time: string, now: number): string {
  return duration((now - Date.parse(time)) / 1000);
}

export function clockTime(time: number | string): string {
  return new Date(time).toLocaleTimeString([], { hourCycle: 'h23' });
}

export function backupText(backup: NonNullable<SiteView['backup']>, now: number): string {
  if (typeof backup === 'string')
    return backup === 'off' ? 'none, because backups are not set up' : 'none yet';
  const time = new Date(backup).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
  return `${time} (${duration((now - backup) / 1000)} ago)`;
}

/** Joins the facts that are present. */
export function facts(...all: readonly (string | false | null | undefined)[]): string {
  return all.filter(Boolean).join(' · ');
}

export function copiesText(copies: readonly CopyView[]): string {
  return copies
    .map(({ node, notes }) => (notes.length === 0 ? node : `${node} (${notes.join(', ')})`))
    .join(', ');
}

export function linkTo({ kind, namespace, name }: ApplicationName): string {
  return `#applications?${new URLSearchParams({ namespace, kind, name })}`;
}

interface Stated {
  readonly name: string;
  readonly state: State;
}

const ranks: Readonly<Record<Tone, number>> = { critical: 0, warning: 1, good: 2, neutral: 3 };

export function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return one.name.localeCompare(other.name, 'en', { numeric: true });
}

export function worstFirst<Item extends Stated>(all: readonly Item[]): Item[] {
  return [...all].sort((one, other) => ranks[one.state.tone] - ranks[other.state.tone] || byName(one, other));
}

export function isTroubled({ state }: Stated): boolean {
  return ranks[state.tone] < ranks.good;
}

/** Leaves out the registry of a container image, and most of its digest. */
export function shortImage(image: string): string {
  return image.replace(/^.*\/|(?<=@sha256:.{12}).*/g, '');
}
