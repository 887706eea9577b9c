/**
 * Finds the images that an operator may start: texts in arguments, variables, custom objects and ConfigMaps
 * that look like the name of an image. The build lists them, and a release keeps them for its undo. Pure.
 */
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { isReference } from '../../../kubernetes/node/registries/reference.ts';

export interface MentionedImage {
  readonly name: string;
  readonly path: readonly string[];
}

/** A longer word is not the name of an image. */
const maxNameLength = 300;

export function mentionedImages(object: unknown): readonly MentionedImage[] {
  // A Secret's values must not be printed, and a definition has only examples.
  const isSkipped = ['Secret', 'CustomResourceDefinition'].includes(stringAt(object, 'kind'));
  return isSkipped ? [] : search(object, [], '');
}

/** @param label the field, variable or option that has this value */
function search(value: unknown, path: readonly string[], label: string): readonly MentionedImage[] {
  if (typeof value === 'string') return namesInText(value, label).map((name) => ({ name, path }));
  if (typeof value !== 'object' || value === null) return [];
  const joined = /image$/i.test(label) ? joinParts(value) : '';
  if (isReference(joined)) return [{ name: joined, path }];
  return Object.entries(value).flatMap(([key, inner]) =>
    search(inner, [...path, key], labelOf(value, key, label)),
  );
}

function labelOf(parent: object, key: string, ofParent: string): string {
  if (!Array.isArray(parent)) return key === 'value' ? stringAt(parent, 'name') : key;
  const before = stringAt(parent, String(Number(key) - 1));
  return /^-[\w.-]+$/.test(before) ? before : ofParent;
}

/** Reads the form `image: { registry, repository, tag }`. */
function joinParts(image: object): string {
  const [registry, repository, tag] = ['registry', 'repository', 'tag'].map((key) => stringAt(image, key));
  return repository && tag ? `${registry ? `${registry}/` : ''}${repository}:${tag}` : '';
}

/** In YAML, JSON and command lines alike, the word before a value is its label. */
function namesInText(text: string, label: string): readonly string[] {
  return text.split('\n').flatMap((line) => {
    const words = line.split(/[\s"',=[\]{}]+/).filter((word) => word !== '' && word !== ':');
    if (words[0]?.startsWith('#')) return [];
    return words.filter((word, index) => looksLikeImage(word, words[index - 1] ?? label));
  });
}

function looksLikeImage(word: string, label: string): boolean {
  if (word.length > maxNameLength || !/[:/]/.test(word) || !isReference(word)) return false;
  if (/^[\w-]+[.:][^/]+\/.*:/.test(word)) return true;
  if (/\.(png|jpe?g|gif|svg|webp|ico)$/.test(word)) return false;
  if (/images?(_?name)?:?$|^related_image_/i.test(label)) return true;
  // `NAMESPACE/SERVICE:PORT` has the same form, so a number alone does not count as a tag here.
  return /^[a-z].*\/.*(:(v\d|\d+[.-]|latest$|stable$)|@)/.test(word);
}
