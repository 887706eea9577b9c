import { getRandomValues, randomFraction, randomUUID } from '../../../base/host/random.ts';
import { dateNow } from '../../../base/host/time.ts';
import type { UserInfo } from '../../api/user.ts';
import type { Admission } from './admission.ts';

/** The clock and the random values that writes need. Tests provide their own. */
export interface WriteDependencies {
  /** RFC 3339 in UTC with whole seconds, like `metav1.Time`. */
  readonly now: () => string;
  readonly makeUid: () => string;
  /** From 0 to 1. */
  readonly random: () => number;
  /** The five characters that are appended to a `generateName`. */
  readonly makeSuffix: () => string;
}

/**
 * As in kube-apiserver: no vowels, so that suffixes cannot spell words, and no characters that look alike.
 */
const suffixAlphabet = 'bcdfghjklmnpqrstvwxz2456789';

export const realDependencies: WriteDependencies = {
  now: () => `${new Date(dateNow()).toISOString().slice(0, 19)}Z`,
  makeUid: () => randomUUID(),
  random: randomFraction,
  makeSuffix: () => {
    const numbers = getRandomValues(new Uint32Array(5));
    return [...numbers].map((number) => suffixAlphabet.charAt(number % suffixAlphabet.length)).join('');
  },
};

/** The options of every write, including deletions. */
export interface RequestOptions {
  /** Whether the write is checked and answered as usual, but not stored. */
  readonly dryRun: boolean;
  readonly user: UserInfo;
  readonly admission: Admission;
  /** Adds a text for the `Warning` headers. A text that is added twice is sent only once. */
  readonly warn: (sentence: string) => void;
}

export interface WriteOptions extends RequestOptions {
  /** The name of the writer in managed fields. */
  readonly fieldManager: string;
  /** Query options that are passed to admission webhooks, such as `fieldValidation`. Default: none. */
  readonly sent?: Readonly<Record<string, string>>;
  /** The name of a new object if it is in the path of the request, as in a PUT. Default: '', as in a POST. */
  readonly nameInPath?: string;
  /**
   * True if server-side apply has already updated the managed fields of the object. If false (the default),
   * the managed fields are updated by comparing the new object with the old one.
   */
  readonly isAccounted?: boolean;
}
