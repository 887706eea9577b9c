/** An icon. Text beside it says the same. */
import { iconPaths } from './icon-paths.ts';

export function Icon({ name }: { name: keyof typeof iconPaths }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={iconPaths[name]} />
    </svg>
  );
}
