import { render } from 'preact';
import { App } from './app';
import './style/base.css';
import './style/frame.css';
import './style/parts.css';
import './style/dialog.css';
import './style/overview.css';
import './style/znodes.css';
import './style/editor.css';
import './style/recipes.css';
import './style/rest.css';
import './style/screens.css';

render(<App />, document.body);
