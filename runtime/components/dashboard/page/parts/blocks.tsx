/** The small parts that several screens share. Preact writes every value as text, never as HTML. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { State } from '../../../site-copy/state.ts';
import { fillingShare } from '../../../volumes/volume-room.ts';
import type { SiteView } from '../../views.ts';
import type { Failure } from '../api.ts';
import { units } from '../format.ts';
import { Icon } from './icon.tsx';

export interface ScreenProps {
  readonly site: SiteView;
  readonly query: URLSearchParams;
  /** Whether the node has stopped answering. */
  readonly isSilent?: boolean;
}

interface Parent {
  readonly children?: ComponentChildren;
}

export function Badge({ state }: { state: State }) {
  return <span class={`badge ${state.tone}`}>{state.text}</span>;
}

export function Section({ title, aside, children }: Parent & { title: string; aside?: ComponentChildren }) {
  return (
    <section aria-label={title}>
      <div class="heading">
        <h2>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

export function Row({
  name,
  text,
  state,
  link,
  children,
}: Parent & { name: string; text: string; state: State; link?: string }) {
  const content = (
    <>
      <div class="grow">
        <strong>{name}</strong>
        <small>{text}</small>
      </div>
      <Badge state={state} />
    </>
  );
  return (
    <li>
      {link ? (
        <a class="row" href={link}>
          {content}
          <Icon name="next" />
        </a>
      ) : (
        <div class="row">{content}</div>
      )}
      <div class="more">{children}</div>
    </li>
  );
}

export function Meter({ name, share, text }: { name: string; share: number | null; text?: string }) {
  const tone = (share ?? 0) >= 0.95 ? 'critical' : (share ?? 0) >= fillingShare ? 'warning' : '';
  return (
    <div class={`meter ${tone}`}>
      <span>{name}</span>
      <b>{share === null ? '…' : units.share(share)}</b>
      <div aria-hidden="true">
        <i style={{ width: units.share(Math.min(1, share ?? 0)) }} />
      </div>
      {text && <small>{text}</small>}
    </div>
  );
}

export function Command({ text }: { text: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = async () => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 2_000);
  };
  return (
    <div class="command">
      <code>
        {text.match(/-\S+ [^-\s]\S*|\S+/g)?.map((word, index) => (
          <>
            {index > 0 && ' '}
            <span>{word}</span>
          </>
        ))}
      </code>
      <button type="button" aria-label={isCopied ? 'Copied' : 'Copy the command'} onClick={copy}>
        <Icon name={isCopied ? 'good' : 'copy'} />
      </button>
    </div>
  );
}

export function Notice({ children }: Parent) {
  return (
    <p class="notice warning" role="status">
      <Icon name="warning" />
      <span>{children}</span>
    </p>
  );
}

export function Empty({ children }: Parent) {
  return <div class="empty">{children}</div>;
}

export function Loading({ failure }: { failure: Failure | undefined }) {
  return <Empty>{failure?.message ?? 'Loading…'}</Empty>;
}

interface ChoiceProps<Value> {
  readonly label: string;
  readonly options: readonly (readonly [Value, string])[];
  readonly value: Value;
  readonly onChange: (value: Value) => void;
}

export function Choice<Value>({ label, options, value, onChange }: ChoiceProps<Value>) {
  return (
    <fieldset class="choice" aria-label={label}>
      {options.map(([option, text]) => (
        <button key={text} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}
