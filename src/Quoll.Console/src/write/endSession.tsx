import type { Session } from '../answers';
import { Ask } from '../dialog';
import { Says } from '../says';
import { TLS_HINT } from '../undo';
import { plural } from '../words';
import { change } from '../writing';
import { ByCommand } from './byCommand';

const MAX = 5;
const OWNER_HINT = 'Add --auth or --client-configuration for the superuser, or for a user with all permissions on /.';

/** Of a session without a connection, only the id is known. */
export type KnownSession = Pick<Session, 'id'> & Partial<Session>;

interface Props {
  session: KnownSession;
  close: () => void;
  ended: () => void;
}

const titleOf = ({ id, client }: KnownSession) => (client ? `End the session of ${client}?` : `End the session ${id}?`);

/** Ends a session, with all that depends on it. */
export const EndSession = ({ session, close, ended }: Props) => (
  <Ask
    title={titleOf(session)}
    action="End this session"
    isHarmful
    submit={() => change('DELETE', `sessions/${session.id}`)}
    done={ended}
    close={close}
  >
    <Consequences session={session} />
  </Ask>
);

export function EndSessionByCommand({ session, close }: Props) {
  const words = ['sessions', '--end', session.id];
  return (
    <ByCommand title={titleOf(session)} words={words} hint={`${OWNER_HINT} ${TLS_HINT}`} close={close}>
      <Consequences session={session} />
    </ByCommand>
  );
}

const Consequences = ({ session: { id, user, ephemerals, says = [] } }: { session: KnownSession }) => (
  <>
    <p class="second alert">
      <code>{id}</code>
      {user && `, user ${user}`}
    </p>
    <p>
      {ephemerals === undefined ? (
        'This deletes its ephemeral znodes, so the client loses its locks, leaderships, memberships and claims.'
      ) : ephemerals > 0 ? (
        <>
          This deletes its <b>{plural(ephemerals, 'ephemeral znode')}</b>
          {says.length > 0 && '. The client loses its locks, leaderships, memberships and claims. Its current status: '}
          {says.slice(0, MAX).map((text, i) => (
            <span key={text}>
              {i > 0 && ', '}
              <Says text={text} />
            </span>
          ))}
          {says.length > MAX && ` and ${says.length - MAX} more`}.
        </>
      ) : (
        'It has no ephemeral znodes, so this deletes nothing.'
      )}
    </p>
    <p class="second">
      The client learns that its session has expired. Most programs then connect again with a new one.
    </p>
  </>
);
