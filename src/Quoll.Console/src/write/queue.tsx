import { useState } from 'preact/hooks';
import type { QueueChanged } from '../answers';
import { Refusal } from '../api';
import { Ask } from '../dialog';
import { toBase64 } from '../editing';
import { encodePath, nameOf } from '../route';
import { LOGIN_HINT } from '../undo';
import { change } from '../writing';
import { ByCommand } from './byCommand';

export interface QueueAction {
  path: string;
  action: 'retry' | 'retry-dead' | 'drop' | 'add' | 'pause' | 'resume';
  /** The item's path, because an item and a dead letter can have the same name. */
  item?: string;
  /** Its age and data. */
  about?: string;
}

interface Props {
  of: QueueAction;
  close: () => void;
  changed: () => void;
}

/** The title, the button, and the consequences. */
const wordsOf = ({ path, action, item = '' }: QueueAction) =>
  ({
    retry: [
      `Retry ${nameOf(item)} of ${path}?`,
      'Retry',
      'The item is due at once, and its failures no longer count. Work on it that is in progress is cancelled.',
    ],
    'retry-dead': [
      `Retry all dead letters of ${path}?`,
      'Retry all',
      'Each dead letter becomes an item of the queue again.',
    ],
    drop: [
      `Drop ${nameOf(item)} from ${path}?`,
      'Drop',
      'This deletes the item, and cancels the work on it. An undo on “Changes” restores it without its attempts.',
    ],
    add: [`New item in ${path}`, 'Add', 'The item has the default priority, and is due at once.'],
    pause: [
      `Pause ${path}?`,
      'Pause',
      'Consumers begin no further item. Items in work finish, and producers continue until the queue is full.',
    ],
    resume: [`Resume ${path}?`, 'Resume', 'Consumers take items again.'],
  })[action] as [string, string, string];

export function ChangeQueue({ of, close, changed }: Props) {
  const { path, action, item } = of,
    [title, button, consequences] = wordsOf(of),
    [text, type] = useState('');
  const data = action === 'add' ? toBase64(new TextEncoder().encode(text)) : undefined;
  const submit = async () => {
    const { items } = await change<QueueChanged>('POST', `queues${encodePath(path)}`, { action, item, data });
    if (action === 'retry-dead' && !items)
      throw new Refusal('no-node', 'Nothing was retried: the queue has no dead letters now.');
  };
  return (
    <Ask
      title={title}
      action={button}
      isHarmful={action === 'drop'}
      isReady={data !== ''}
      submit={submit}
      done={changed}
      close={close}
    >
      {action === 'add' && (
        <label class="field">
          Data
          <textarea
            autofocus
            rows={5}
            spellcheck={false}
            value={text}
            onInput={event => type(event.currentTarget.value)}
          />
        </label>
      )}
      {of.about && <p class="second">{of.about}</p>}
      <p>{consequences}</p>
    </Ask>
  );
}

export function ChangeQueueByCommand({ of, close }: Props) {
  const [title, , consequences] = wordsOf(of),
    value = of.action === 'add' ? 'DATA' : of.item;
  return (
    <ByCommand
      title={title}
      words={['queue', of.path, `--${of.action}`, ...(value ? [value] : [])]}
      hint={LOGIN_HINT}
      close={close}
    >
      {of.about && <p class="second">{of.about}</p>}
      <p>{consequences}</p>
    </ByCommand>
  );
}
