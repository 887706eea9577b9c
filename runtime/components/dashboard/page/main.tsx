/** The entry point in the browser. Everything after `#` in the address stays there, also a link's token. */
import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { session } from './api.ts';
import { SignIn } from './screens/sign-in.tsx';
import { Shell } from './shell.tsx';

function Page() {
  const read = () => ({ ...session, hash: location.hash.slice(1) });
  const [{ hash, token, notice }, setState] = useState(read);
  useEffect(() => {
    const update = () => setState(read());
    addEventListener('hashchange', update);
    session.onChange = update;
    update();
  }, []);
  const [, mode, link] = /^(sign-in|open)=([\w-]*)/.exec(hash) ?? [];
  if (link !== undefined || token === '')
    return <SignIn key={link} link={link} isAutomatic={mode === 'open'} notice={notice} />;
  const [screen = '', query] = hash.split('?');
  return <Shell key={token} screen={screen || 'overview'} query={new URLSearchParams(query)} />;
}

render(<Page />, document.getElementById('page') as HTMLElement);
