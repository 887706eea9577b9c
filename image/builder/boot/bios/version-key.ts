/** GRUB can compare texts only byte by byte, so the builder converts versions for it. Pure. */

/**
 * The keys of two versions of a recipe have the order of `compareVersions`. GRUB compares the keys of
 * different builders, so they must never change.
 */
export function versionKey(version: string): string {
  let [rest, key] = [version, ''];
  const take = (pattern: RegExp): string => {
    const part = pattern.exec(rest)?.[0] ?? '';
    rest = rest.slice(part.length);
    return part;
  };
  for (;;) {
    key += take(/^~/) ? '0' : '1';
    if (rest === '') return key;
    key += take(/^-/) ? '0' : '1';
    key += take(/^\./) ? '0' : '1';
    const digits = take(/^\d+/);
    const number = digits.replace(/^0+/, '');
    key += digits ? `n${String(number.length).padStart(2, '0')}${number}` : `a${take(/^[^\d.~-]+/)}.`;
  }
}
