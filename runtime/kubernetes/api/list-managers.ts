/** The field managers under which the cluster applies manifests. Each has the name of its inventory. Pure. */

export function isListManager(manager: string): boolean {
  return /^trivet-(fleet-)?manifests/.test(manager);
}

/** Says who owns an object of this manager, and how to change it for good. */
export function explainOwner(manager: string): string {
  const source = /^trivet-manifests-(.+)/.exec(manager)?.[1];
  const [owner, remedy] = source
    ? [`the source of manifests "${source}"`, 'change it there']
    : manager === 'trivet-manifests'
      ? ['the recipe', 'change the recipe or its Compose file, and update the machines']
      : ['the fleet', 'change the fleet\'s files, and run "trivet fleet apply"'];
  return `This object belongs to ${owner}, so the cluster undoes changes to it within two minutes. To change it for good, ${remedy}.`;
}
