/** Reads the commands of a page of the manual, from its code blocks that are marked `sh`. Pure. */

export interface TutorialStep {
  readonly title: string;
  readonly commands: readonly {
    /** One line, or one line with its here-document. */
    readonly text: string;
    /** The text after `# prints:`, which the output must contain. */
    readonly prints: string | undefined;
  }[];
}

export function readSteps(page: string): readonly TutorialStep[] {
  return page
    .split(/^## /m)
    .slice(1)
    .map((section) => {
      const script = [...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block).join('');
      const texts = script.match(/^.*<<'END'\n(?:.*\n)*?END$|^.+$/gm) ?? [];
      return {
        title: section.slice(0, section.indexOf('\n')),
        commands: texts.map((text) => ({ text, prints: /# prints: (.*)$/.exec(text)?.[1] })),
      };
    });
}
