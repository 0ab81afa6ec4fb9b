import { Fragment, options, type ComponentChildren } from 'preact';

/** These controls reverse the text after them, so that the name a, U+202E, gnp.exe looks like aexe.png. */
const CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g;

function visible(children: ComponentChildren): ComponentChildren {
  if (Array.isArray(children)) return children.map(visible);
  if (typeof children !== 'string') return children;
  return children.replace(CONTROLS, control => `\\u${control.charCodeAt(0).toString(16)}`);
}

/** Shows the controls as escapes in the text of all elements. Links, input fields and copied text keep them. */
export function showDirectionControls() {
  options.vnode = ({ type, props }) => {
    if ((typeof type === 'string' || type === Fragment) && props.children) props.children = visible(props.children);
  };
}
