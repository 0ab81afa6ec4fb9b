import { serverNow, SILENT_AFTER, silence } from './api';
import { useTick } from './parts';
import { addressOf } from './route';
import { UNKNOWN } from './signIn';
import { clock, time } from './words';
import { closeNotice, signOut, stopWriting, useUser } from './writing';

const MINUTE = 60_000;

/** Says above everything what is not as usual: stale data, a user who may change things, a sign-in that ended. */
export function Band({ server, stale }: { server: string; stale: string | null }) {
  useTick();
  const { forMs, heard } = silence(),
    { name, isKnown, until, wasSignedOut, certificate } = useUser(),
    viewer = certificate ?? 'anonymous';
  return (
    <div class="band" role="status">
      {forMs >= SILENT_AFTER && heard > 0 && (
        <p>
          {server} has not answered for {time(forMs)}. What you see is from {clock(heard)}.
        </p>
      )}
      {stale && (
        <p>
          {stale} The data on this page may be stale. <a href={addressOf('overview')}>Overview</a>
        </p>
      )}
      {until > 0 && (
        <p>
          You can edit as <b>{name}</b> for {Math.max(1, Math.round((until - serverNow()) / MINUTE))}&nbsp;min.{' '}
          <button onClick={stopWriting}>Stop</button>
        </p>
      )}
      {wasSignedOut && (
        <p>
          The server has signed you out. You are {viewer} again. <button onClick={closeNotice}>Close</button>
        </p>
      )}
      {name && !isKnown && (
        <p>
          You are signed in as {name}, but you might have only anonymous access. {UNKNOWN} <button onClick={signOut}>Sign out</button>
        </p>
      )}
    </div>
  );
}
