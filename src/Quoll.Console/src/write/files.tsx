import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Imported } from '../answers';
import { download, Refusal } from '../api';
import { Ask } from '../dialog';
import { below, encodePath, nameOf } from '../route';
import { plural } from '../words';
import { change } from '../writing';
import { PlanLines } from './plan';

const ENDING = '.jsonl';

/** Writes a znode and all below it to a file. */
export function ExportButton({ path }: { path: string }) {
  const [state, say] = useState('Export'),
    [trouble, tell] = useState('');
  const save = async () => {
    say('Exporting…');
    tell('');
    try {
      const url = URL.createObjectURL(await download(`export${encodePath(path)}`)),
        name = path === '/' ? 'root' : nameOf(path);
      Object.assign(document.createElement('a'), { href: url, download: name + ENDING }).click();
      setTimeout(() => URL.revokeObjectURL(url), 60_000);
      say('Exported');
    } catch (refusal) {
      say('Export');
      tell((refusal as Refusal).message);
    }
  };
  return (
    <>
      <button class="button" type="button" aria-live="polite" title="Download this subtree as JSON Lines" onClick={save}>
        {state}
      </button>
      {trouble && (
        <span class="warn" role="alert">
          {trouble}
        </span>
      )}
    </>
  );
}

/** A button that lets the user choose a file; the browser's own shows the name of a file that is not chosen yet. */
export const FileButton = ({ onPick, children }: { onPick: (file: File) => void; children: ComponentChildren }) => (
  <label class="button pick">
    {children}
    <input
      type="file"
      onChange={event => {
        const [file] = event.currentTarget.files!;
        if (file) onPick(file);
      }}
    />
  </label>
);

/** An export has the name of its znode, so that it comes back where it was. Browsers number repeated downloads. */
function destinationOf(file: File | null, path: string) {
  const name = /^(.+?)(?: ?\(\d+\))?\.jsonl$/.exec(file?.name ?? '')?.[1];
  const isOwn = !name || file?.name === `${nameOf(path)}.jsonl` || [nameOf(path), 'root'].includes(name);
  return isOwn ? path : below(path, name);
}

/** The parameters of the API for each way to treat existing znodes. */
const CHOICES = {
  skip: 'Keep their data and ACLs',
  replace: 'Replace the data, and an ACL only if that in the file is stricter',
  'replace&acls=keep': 'Replace the data, and keep the ACLs even if more users can then read it',
  'replace&acls=replace': 'Replace the data and the ACLs',
};

/** Shows what an import would do before it does it. The server writes nothing if that plan has changed. */
export function ImportZnodes({ path, close, imported }: { path: string; close: () => void; imported: (path: string) => void }) {
  const [typed, type] = useState<string | null>(null),
    [lines, read] = useState<File | null>(null),
    [plan, set] = useState<Imported | null>(null),
    [existing, choose] = useState('skip');
  const into = typed ?? destinationOf(lines, path),
    differ = plan ? plan.replaced + plan.skipped : 0;
  const send = (choice: string) => change<Imported>('POST', `import${encodePath(into)}?existing=${choice}`, lines!);
  const pick = (event: Event) => {
    const [file] = (event.target as HTMLInputElement).files!;
    set(null);
    // The server gets the bytes, and refuses those that are not text. The browser would replace them.
    read(file ?? null);
  };
  const show = async () => {
    set(null);
    const now = await send(`plan-${existing}`);
    if (!(now.created + now.replaced + now.same + now.skipped)) throw new Refusal('bad-request', 'The file contains no znodes.');
    set(now);
    return false as const;
  };
  const write = async ({ planned }: Imported) => {
    try {
      await send(`${existing}&planned=${planned}`);
      return into;
    } catch (refusal) {
      const { code } = refusal as Refusal;
      if (code === 'changed') await show();
      // Some znodes may have been written, so a repetition needs a new plan.
      if (code === 'unknown' || code === 'not-done') set(null);
      throw refusal;
    }
  };
  return (
    <Ask
      title="Import znodes"
      action={plan ? 'Import' : 'Show the plan'}
      isReady={lines !== null}
      submit={() => (plan ? write(plan) : show())}
      done={imported}
      close={close}
    >
      <label class="field">
        File from the Export button or from quoll export
        <input type="file" autofocus onChange={pick} />
      </label>
      <label class="field">
        Destination path for the root of the export
        <input
          required
          pattern="/.*"
          spellcheck={false}
          value={into}
          onInput={event => {
            type(event.currentTarget.value);
            set(null);
          }}
        />
      </label>
      <label class="field">
        Existing znodes
        <select
          value={existing}
          onChange={event => {
            choose(event.currentTarget.value);
            set(null);
          }}
        >
          {Object.entries(CHOICES).map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      </label>
      {plan && (
        <p role="status">
          This creates <b>{plural(plan.created, 'znode')}</b>.
          {plan.same > 0 && ` ${plural(plan.same, 'znode already exists', 'znodes already exist')} with the same data.`}
        </p>
      )}
      {differ > 0 && (
        <p class="warn">
          {plural(differ, 'znode exists', 'znodes exist')} with different data, which the import {plan!.replaced ? 'replaces' : 'keeps'}.
        </p>
      )}
      {plan && plan.plan.length > 0 && <PlanLines lines={plan.plan} />}
    </Ask>
  );
}
