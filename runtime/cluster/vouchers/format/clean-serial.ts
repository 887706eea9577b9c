/**
 * Recognizes serial numbers. The same rules apply to the number that a machine reports, and to the list of
 * numbers from which a batch of vouchers is made. Pure.
 */

/** Default texts in the firmware of machines that have no serial number. */
const placeholder =
  /^(0+|none|n\/?a|not (specified|applicable)|to be filled by o\.?e\.?m\.?|default string|system serial number|unknown|oem)$/i;

/**
 * Removes NUL characters, and white space at both ends. Returns null if the rest is a manufacturer's
 * placeholder, or is not 1 to 64 printable ASCII characters.
 */
export function cleanSerial(text: string): string | null {
  const serial = text.replaceAll('\0', '').trim();
  return /^[\x20-\x7e]{1,64}$/.test(serial) && !placeholder.test(serial) ? serial : null;
}
