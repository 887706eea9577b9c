/**
 * Keeps the values of variables out of a pod's commands, which every reader of the cluster sees. Such a word
 * goes into the service's Secret, and the command refers to it. Pure.
 */

import { literal } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import type { KeyPath, LoadedProject } from '../load/model.ts';
import { toolsFolder } from './scripts.ts';

/** BusyBox would prefer its own commands to the image's, unless it gets a path. */
const runWords = (words: readonly string[]): string =>
  `set -- ${words.join(' ')}; program=$(${toolsFolder}/which "$1") || exit 127; shift; exec "$program" "$@"`;

export class HiddenWords {
  /** Further variables of the container. */
  readonly variables: [name: string, value: string][] = [];
  needsTools = false;
  readonly #loaded: LoadedProject;

  constructor(loaded: LoadedProject) {
    this.#loaded = loaded;
  }

  /** For `command` and `args`, in which Kubernetes replaces `$(NAME)`. */
  ofArguments(at: KeyPath, words: readonly string[]): readonly string[] {
    return words.map((word, index) => this.ofWord([...at, index], word));
  }

  ofWord(at: KeyPath, word: string): string {
    return this.#loaded.isFromVariable(at) ? `$(${this.#hide(word)})` : literal(word);
  }

  /**
   * For a script of a probe or hook, in which Kubernetes replaces nothing from a Secret. Null if it can stay.
   */
  ofScript(parts: readonly KeyPath[], script: string): readonly string[] | null {
    if (!parts.some((at) => this.#loaded.isFromVariable(at))) return null;
    return ['/bin/sh', '-c', `eval "$${this.#hide(script)}"`];
  }

  /** Like `ofScript`, for a list of words. The image may have no shell. */
  ofProgram(parts: readonly KeyPath[], words: readonly string[]): readonly string[] | null {
    const isHidden = parts.map((at) => this.#loaded.isFromVariable(at));
    if (!isHidden.includes(true)) return null;
    this.needsTools = true;
    // The other words are arguments, so that they need no quotes.
    const references = words.map(
      (word, index) => `"$${isHidden[index] ? this.#hide(word) : `{${index + 1}}`}"`,
    );
    return [
      `${toolsFolder}/sh`,
      '-c',
      runWords(references),
      'sh',
      ...words.map((word, index) => (isHidden[index] ? '' : word)),
    ];
  }

  #hide(word: string): string {
    const name = `TRIVET_WORD_${this.variables.length + 1}`;
    this.variables.push([name, word]);
    return name;
  }
}
