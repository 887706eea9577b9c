/** The names of the container images that the builder makes for addons. */

/** The image's directory, and its name in lock files. No image of a recipe has a dot in its name. */
export function addonImageName(addon: string): string {
  return `addon.${addon}`;
}

/** The same in every version, so that a pod runs the programs of its own node during an update. */
export function addonImageReference(addon: string): string {
  return `trivet.local/addons/${addon}:1`;
}
