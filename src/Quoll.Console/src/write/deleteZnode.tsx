import { useState } from 'preact/hooks';
import type { Znode } from '../answers';
import { Ask } from '../dialog';
import { nameOf } from '../route';
import { plural } from '../words';
import { ExportButton } from './files';
import { PlanText, usePlan } from './plan';

export function DeleteZnode({ znode: { path, czxid }, close, deleted }: { znode: Znode; close: () => void; deleted: () => void }) {
  const { plan, trouble, remove } = usePlan(path, czxid),
    [typed, type] = useState(''),
    name = nameOf(path);
  return (
    <Ask
      title={`Delete ${path}?`}
      action={plan ? `Delete ${plural(plan.znodes, 'znode')}` : 'Delete'}
      isHarmful
      isReady={plan !== null && typed === name}
      submit={remove}
      done={deleted}
      close={close}
    >
      <PlanText plan={plan} trouble={trouble} />
      <div class="tools">
        <ExportButton path={path} />
        <span class="second">Export first to keep a copy{plan?.ephemerals ? ' (without the ephemeral znodes)' : ''}.</span>
      </div>
      <label class="field">
        <span>
          To confirm, type the name <b>{name}</b>
        </span>
        <input autofocus autocomplete="off" spellcheck={false} value={typed} onInput={event => type(event.currentTarget.value)} />
      </label>
    </Ask>
  );
}
