/**
 * Finds files whose names Windows or a browser has changed: `trivet.yaml.txt` (Notepad with hidden
 * extensions), `trivet.yml`, `trivet (1).yaml`, `Trivet.yaml`. Pure.
 */

/** Parts that editors and browsers add to a name: extensions, and the number of a copy. */
const endings = /(\.(txt|ya?ml|json|conf|cfg|rtf))+$/;
const copy = /[ _-]*(\(\d+\)|[-_ ]+(copy|kopie|copie|copia))$/;

/**
 * Returns those of `names` that are similar to `wanted`, but not `wanted` itself.
 * @param isCaseIgnored true if the file `wanted` exists. On a FAT file system, a name that differs only in
 * case is then the same file.
 */
export function findMisnamed(
  wanted: string,
  names: readonly string[],
  isCaseIgnored: boolean,
): readonly string[] {
  const stem = stemOf(wanted);
  return names.filter((name) => {
    const isRight = isCaseIgnored ? name.toLowerCase() === wanted.toLowerCase() : name === wanted;
    return !isRight && stemOf(name) === stem;
  });
}

function stemOf(name: string): string {
  return name
    .toLowerCase()
    .replace(endings, '')
    .replace(copy, '')
    .replaceAll(/[ _-]+/g, '-')
    .trim();
}
